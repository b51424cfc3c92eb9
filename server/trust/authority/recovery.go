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

// CheckRecoveryFile returns an error unless content is a recovery file of a cluster. It
// needs no passphrase.
func CheckRecoveryFile(content []byte, cluster string) error {
	_, err := parseRecoveryFile(content, cluster)
	return err
}

func parseRecoveryFile(content []byte, cluster string) (file recoveryFile, err error) {
	if err := json.Unmarshal(content, &file); err != nil || file.Rounds <= 0 || file.Rounds > 100*rounds {
		return file, errors.New("it is not a recovery file: `roster ca export` writes one")
	}
	if file.Cluster != cluster {
		return file, fmt.Errorf("the recovery file is of cluster %s, the snapshot of %s", file.Cluster, cluster)
	}
	return file, nil
}

// OpenRecoveryFile decrypts a recovery file, and checks that it unseals the authorities of
// a snapshot. It writes nothing.
func OpenRecoveryFile(a *storev1.Authorities, content []byte, passphrase, cluster string) (*First, error) {
	file, err := parseRecoveryFile(content, cluster)
	if err != nil {
		return nil, err
	}
	box, err := file.box(passphrase)
	if err != nil {
		return nil, err
	}
	unsealKey, err := box.Open(nil, nil, file.Sealed, []byte(file.Cluster))
	if err != nil {
		return nil, ErrPassphrase
	}
	for _, one := range a.GetAuthorities() {
		if _, err := unseal(one, unsealKey); err != nil {
			return nil, fmt.Errorf("it belongs to another authority than the snapshot, although both clusters have the name %s", cluster)
		}
	}
	return &First{cluster: cluster, authorities: a, unsealKey: unsealKey, recorded: true}, nil
}

// box returns the cipher whose key is derived from a passphrase.
func (f recoveryFile) box(passphrase string) (cipher.AEAD, error) {
	key, err := pbkdf2.Key(sha256.New, passphrase, f.Salt, f.Rounds, unsealSize)
	if err != nil {
		return nil, err
	}
	return boxOf(key)
}
