package biomatch

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"

	"software.sslmate.com/src/go-pkcs12"
)

// Keys names the files with the service's CAs, and with this endpoint's certificate and private key.
// The client uses changed files from its next call on, once key and certificate fit each other.
// While the service refuses them, it continues with the last pair that worked.
type Keys struct {
	files []string // The file of the CAs is the first; parse gets the contents of the others.
	parse func(contents [][]byte) (tls.Certificate, error)
}

// PEM names three PEM files. Certificate and key may be in the same file. The key must not be encrypted.
func PEM(caFile, certFile, keyFile string) Keys {
	return Keys{[]string{caFile, certFile, keyFile}, func(contents [][]byte) (tls.Certificate, error) {
		identity, err := tls.X509KeyPair(contents[0], contents[1])
		switch {
		case err == nil:
			return identity, nil
		case bytes.Contains(contents[1], []byte("ENCRYPTED")):
			return identity, fmt.Errorf("%s is encrypted; use biomatch.PKCS12 for a key with a password", keyFile)
		}
		return identity, fmt.Errorf("%s and %s must be a certificate and its key in PEM: %w", certFile, keyFile, err)
	}}
}

// PKCS12 names a PEM file with the service's CAs, and a .p12 or .pfx file with one key and its certificate chain.
func PKCS12(caFile, storeFile, password string) Keys {
	return Keys{[]string{caFile, storeFile}, func(contents [][]byte) (tls.Certificate, error) {
		identity, err := parsePKCS12(contents[0], password)
		if err != nil {
			err = fmt.Errorf("%s cannot be opened as PKCS#12; check the file and its password: %w", storeFile, err)
		}
		return identity, err
	}}
}

func parsePKCS12(data []byte, password string) (tls.Certificate, error) {
	key, first, others, err := pkcs12.DecodeChain(data, password)
	if err != nil {
		return tls.Certificate{}, err
	}
	// The file may have its certificates in any order, but TLS sends that of the key first.
	var own, issuers [][]byte
	for _, certificate := range append([]*x509.Certificate{first}, others...) {
		if certifies(certificate, key) {
			own = append(own, certificate.Raw)
		} else {
			issuers = append(issuers, certificate.Raw)
		}
	}
	if own == nil {
		return tls.Certificate{}, errors.New("none of its certificates fits its key")
	}
	return tls.Certificate{Certificate: append(own, issuers...), PrivateKey: key}, nil
}

func certifies(certificate *x509.Certificate, key crypto.PrivateKey) bool {
	signer, canSign := key.(crypto.Signer)
	public, canCompare := certificate.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	return canSign && canCompare && public.Equal(signer.Public())
}

// read returns the contents of the files, without the byte order mark that Windows editors write.
func (k Keys) read() ([][]byte, error) {
	contents := make([][]byte, len(k.files))
	for i, file := range k.files {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		contents[i] = bytes.TrimPrefix(data, []byte("\ufeff"))
	}
	return contents, nil
}

func (k Keys) load(contents [][]byte) (*x509.CertPool, *tls.Certificate, error) {
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(contents[0]) {
		return nil, nil, fmt.Errorf("%s has no certificate in PEM; name the file with the service's CAs", k.files[0])
	}
	pair, err := k.parse(contents[1:])
	return authorities, &pair, err
}

// isCut reports whether the last certificate of a file is only half written. TLS would skip it.
func isCut(file []byte) bool {
	return bytes.LastIndex(file, []byte("-----BEGIN CERTIFICATE")) > bytes.LastIndex(file, []byte("-----END CERTIFICATE-----"))
}

func tlsConfig(authorities *x509.CertPool, pair *tls.Certificate) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		RootCAs:    authorities,
		// The certificate is sent even if the service names other CAs, so that its log says why it was refused.
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return pair, nil },
	}
}
