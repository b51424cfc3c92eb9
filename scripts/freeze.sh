#!/usr/bin/env bash
# Writes the fixtures of a released schema to testdata/schemaN, with the code of its release:
# the commit that scripts/release-tree.sh names. It refuses to replace fixtures. It needs root and
# the packages of `make setup`. docs/develop/state.md describes the files.
set -eu -o pipefail
cd "$(dirname "$0")/.."
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
scripts/release-tree.sh "$tree"
schema=$(cd "$tree" && go run ./cmd/roster version | awk '$1 == "schema" {print $2}')
if [ -e "testdata/schema$schema" ]; then
  echo "testdata/schema$schema exists, and the fixtures of a release never change" >&2
  exit 1
fi
export ROSTER_FREEZE_DIR=$tree/fixtures
mkdir "$ROSTER_FREEZE_DIR"

echo "recording the logs of the release's tests"
mkdir -p "$tree/internal"
cp -r internal/frozen "$tree/internal/"
rm -f "$tree"/fsm/frozen_*
for file in frozen_replay frozen_variants frozen_write; do cp "fsm/${file}_test.go" "$tree/fsm/zz_${file}_test.go"; done
sed -i '/^func (m \*Machine) Apply(/a beforeApply(m, index, entry)' "$tree/fsm/fsm.go"
echo 'var beforeApply = func(*Machine, uint64, []byte) {}' >>"$tree/fsm/fsm.go"
echo 'func init() { beforeApply = recordEntry }' >>"$tree/fsm/zz_frozen_write_test.go"
(cd "$tree" && RAPID_SEED=1 RAPID_CHECKS=100 go test -tags freeze -vet=off -count=1 -timeout 30m -skip '^Fuzz' ./fsm)

echo "running the release on a host"
go test -tags freeze -count=1 -run TestWriteTheFrozenHost ./integration/internal/upgrade
mv "$ROSTER_FREEZE_DIR" "testdata/schema$schema"
