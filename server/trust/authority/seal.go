package authority

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"roster/client/identity"
	"roster/proto/atomicfile"
	storev1 "roster/proto/roster/store/v1"
)

// unsealFile has the key that unseals the authority's key. Anyone with it and a
// snapshot can issue certificates.
const unsealFile = "unseal.key"

// unsealSize is the size of the unsealing key, in bytes.
const unsealSize = 32

func newUnsealKey() []byte {
	key := make([]byte, unsealSize)
	_, _ = rand.Read(key) // it never returns an error
	return key
}

func readUnsealKey(dir string) ([]byte, error) {
	path := filepath.Join(dir, unsealFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w, so this member cannot issue certificates: copy the file from another member", err)
	}
	if err != nil {
		return nil, fmt.Errorf("read the key that unseals the authority: %w", err)
	}
	key, err := hex.DecodeString(strings.TrimSpace(string(text)))
	if err != nil || len(key) != unsealSize {
		return nil, fmt.Errorf("%s is damaged: copy the file from another member", path)
	}
	return key, nil
}

// WriteUnsealKey stores the unsealing key in a member's data folder.
func WriteUnsealKey(dir string, key []byte) error {
	if len(key) != unsealSize {
		return fmt.Errorf("the key that unseals the authority has %d bytes, not %d", len(key), unsealSize)
	}
	path := filepath.Join(dir, unsealFile)
	if err := atomicfile.Write(path, []byte(hex.EncodeToString(key)+"\n"), 0o600); err != nil {
		return fmt.Errorf("write the key that unseals the authority: %w", err)
	}
	return identity.KeepOwner(dir, path)
}

// UnsealKey returns the unsealing key, so that it can be sent to a joining member.
func (s *Signer) UnsealKey() ([]byte, error) { return readUnsealKey(s.Dir) }

// seal encrypts an authority's private key. The sealed key belongs to its certificate
// and cannot be used with another one.
func seal(a *identity.Authority, unsealKey []byte) (*storev1.Authority, error) {
	certificate, key, err := a.Encode()
	if err != nil {
		return nil, fmt.Errorf("encode authority: %w", err)
	}
	box, err := boxOf(unsealKey)
	if err != nil {
		return nil, err
	}
	return &storev1.Authority{Certificate: certificate, SealedKey: box.Seal(nil, nil, key, certificate)}, nil
}

func unseal(a *storev1.Authority, unsealKey []byte) (*identity.Authority, error) {
	box, err := boxOf(unsealKey)
	if err != nil {
		return nil, err
	}
	key, err := box.Open(nil, nil, a.GetSealedKey(), a.GetCertificate())
	if err != nil {
		return nil, fmt.Errorf("the authority's key cannot be unsealed with the file %s in the data folder, which is not of this cluster: %w", unsealFile, err)
	}
	return identity.ParseAuthority(a.GetCertificate(), key)
}

// secretLabel keeps a sealed secret apart from the key of an authority.
const secretLabel = "secret of the members"

// SealSecret encrypts a secret so that only members can read it. dir is the data folder of a member.
func SealSecret(dir string, secret []byte) ([]byte, error) {
	box, err := boxIn(dir)
	if err != nil {
		return nil, err
	}
	return box.Seal(nil, nil, secret, []byte(secretLabel)), nil
}

// UnsealSecret returns the secret that SealSecret has encrypted on any member of the cluster.
func UnsealSecret(dir string, sealed []byte) ([]byte, error) {
	box, err := boxIn(dir)
	if err != nil {
		return nil, err
	}
	return box.Open(nil, nil, sealed, []byte(secretLabel))
}

func boxIn(dir string) (cipher.AEAD, error) {
	key, err := readUnsealKey(dir)
	if err != nil {
		return nil, err
	}
	return boxOf(key)
}

// boxOf returns an AES-256-GCM cipher that prepends a random nonce to each ciphertext.
func boxOf(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// newAuthority creates an authority, and returns it in sealed and in unsealed form.
func newAuthority(cluster string, unsealKey []byte) (*storev1.Authority, *identity.Authority, error) {
	made, err := identity.NewAuthority(cluster, 0)
	if err != nil {
		return nil, nil, err
	}
	sealed, err := seal(made, unsealKey)
	return sealed, made, err
}
