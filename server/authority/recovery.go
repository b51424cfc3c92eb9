package authority

import (
	"crypto/cipher"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"

	storev1 "roster/proto/roster/store/v1"
)

// ErrPassphrase means that a recovery file cannot be decrypted.
var ErrPassphrase = errors.New("the passphrase is wrong, or the file is damaged")

// ShortestPassphrase is the minimum length of the passphrase of a recovery file.
const ShortestPassphrase = 12

// rounds is the PBKDF2 iteration count. It makes guessing a passphrase expensive.
const rounds = 600_000

// recoveryFile holds the encrypted unsealing key. This file and a snapshot are enough to
// restore a cluster on new hosts. The file stays valid after a rotation.
type recoveryFile struct {
	About   string `json:"about"`
	Cluster string `json:"cluster"`
	Rounds  int    `json:"rounds"`
	Salt    []byte `json:"salt"`
	Sealed  []byte `json:"sealed"`
}

// Export returns the recovery file of the cluster, encrypted with a passphrase.
func (s *Signer) Export(passphrase string) ([]byte, error) {
	key, err := readUnsealKey(s.Dir)
	if err != nil {
		return nil, err
	}
	file := recoveryFile{
		About: "Recovery file of Roster's certificate authority. roster member restore --recovery-file reads it.", Cluster: s.Machine.State().Cluster().GetName(),
		Rounds: rounds, Salt: make([]byte, 16),
	}
	_, _ = rand.Read(file.Salt) // it never returns an error
	box, err := file.box(passphrase)
	if err != nil {
		return nil, err
	}
	file.Sealed = box.Seal(nil, nil, key, []byte(file.Cluster))
	return json.MarshalIndent(file, "", "  ")
}

// Recover decrypts a recovery file for a restored member. It writes the unsealing key,
// the member's certificate and an admin's certificate to dir. The authority stays the
// same, so existing agents and users trust the restored member.
func Recover(dir string, a *storev1.Authorities, content []byte, passphrase, cluster, member string, hosts ...string) error {
	var file recoveryFile
	if err := json.Unmarshal(content, &file); err != nil || file.Rounds <= 0 || file.Rounds > 100*rounds {
		return errors.New("it is not a recovery file: `roster ca export` writes one")
	}
	box, err := file.box(passphrase)
	if err != nil {
		return err
	}
	unsealKey, err := box.Open(nil, nil, file.Sealed, []byte(file.Cluster))
	if err != nil {
		return ErrPassphrase
	}
	if file.Cluster != cluster {
		return fmt.Errorf("the recovery file is of cluster %s, the snapshot of %s", file.Cluster, cluster)
	}
	return writeFirst(dir, a, unsealKey, cluster, member, hosts)
}

// box returns the cipher whose key is derived from a passphrase.
func (f recoveryFile) box(passphrase string) (cipher.AEAD, error) {
	key, err := pbkdf2.Key(sha256.New, passphrase, f.Salt, f.Rounds, unsealSize)
	if err != nil {
		return nil, err
	}
	return boxOf(key)
}
