#!/usr/bin/env bash
# Writes the fixtures of the newest release to testdata/schemaN, with the code of that release.
# It refuses to replace fixtures. It needs root and the packages of `make setup`.
# docs/develop/state.md describes the files.
set -eu -o pipefail
cd "$(dirname "$0")/.."
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
read -r version schema _ < <(tail -n 1 internal/release/releases.txt)
if [ -e "testdata/schema$schema" ]; then
  echo "testdata/schema$schema exists, and the fixtures of a release never change" >&2
  exit 1
fi
scripts/release-tree.sh "$version" "$tree"
export ROSTER_FREEZE_DIR=$tree/fixtures
mkdir "$ROSTER_FREEZE_DIR"

echo "recording the logs of the release's tests"
cp -r integration/rig/frozen "$tree/integration/rig/"
for file in frozen_replay frozen_variants frozen_schema4 frozen_schema5 frozen_write; do
  rm -f "$tree/fsm/${file}_test.go"
  cp "fsm/${file}_test.go" "$tree/fsm/zz_${file}_test.go"
done
sed -i '/^func (m \*Machine) Apply(/a beforeApply(m, index, entry)' "$tree/fsm/fsm.go"
cat >"$tree/fsm/zz_record.go" <<'GO'
package fsm

import "roster/integration/rig/frozen"

var beforeApply = func(m *Machine, index uint64, entry []byte) { frozen.Record(m, index, entry) }
GO
echo 'func init() { beforeApply = recordEntry }' >>"$tree/fsm/zz_frozen_write_test.go"
# The tests that end in OnlyWithASchema apply the fixtures of older releases.
record() { (cd "$tree" && RAPID_SEED=1 RAPID_CHECKS=100 go test -tags freeze -vet=off -count=1 -timeout 30m -skip '^Fuzz|OnlyWithASchema$' "$@"); }
record -short ./server/trust/authority ./server/traffic/dns ./server/leader ./server/rpc ./server/session ./server/status
record ./fsm

echo "running the release on a host"
go test -tags freeze -count=1 -run TestWriteTheFrozenHost ./integration/upgrade
(cd "$tree" && go build -trimpath -buildvcs=false -o roster ./cmd/roster)
scripts/freeze-trust.sh "$tree/roster" "$ROSTER_FREEZE_DIR/trust"
mv "$ROSTER_FREEZE_DIR" "testdata/schema$schema"
