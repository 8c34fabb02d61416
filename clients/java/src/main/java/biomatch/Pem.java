package biomatch;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.bc.BcPEMDecryptorProvider;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcePKCSPBEInputDecryptorProviderBuilder;

/** Parses certificates and private keys. A file may hold both, with any text around them. */
final class Pem {
  private Pem() {}

  /** Returns the certificates of a file in PEM or DER. */
  static X509Certificate[] certificates(byte[] file) throws GeneralSecurityException {
    String blocks = blocks(file, "CERTIFICATE");
    byte[] encoded = blocks.isEmpty() ? file : blocks.getBytes(StandardCharsets.ISO_8859_1);
    try {
      var all = CertificateFactory.getInstance("X.509")
          .generateCertificates(new ByteArrayInputStream(encoded));
      if (all.isEmpty()) {
        throw new CertificateException("the file is empty");
      }
      // Newer JDKs skip a last certificate that is only half written. A renewal would lose that CA.
      if (all.size() < blocks.split("-----BEGIN CERTIFICATE-----", -1).length - 1) {
        throw new CertificateException("a certificate is incomplete");
      }
      return all.toArray(X509Certificate[]::new);
    } catch (CertificateException e) {
      throw new CertificateException("no certificate can be read; expected BEGIN CERTIFICATE", e);
    }
  }

  /** Returns the first key of a file: PKCS#8, PKCS#1 or SEC 1, plain or encrypted. */
  static PrivateKey key(byte[] file, char[] password) throws KeyException {
    try (var parser = new PEMParser(new StringReader(blocks(file, "(?:\\w+ )?PRIVATE KEY")))) {
      Object key = decrypted(parser.readObject(), password);
      if (key instanceof PEMKeyPair pair) {
        key = pair.getPrivateKeyInfo();
      }
      if (key instanceof PrivateKeyInfo info) {
        return new JcaPEMKeyConverter().getPrivateKey(info);
      }
      throw new KeyException("no private key was found; expected BEGIN PRIVATE KEY");
    } catch (IOException | IllegalArgumentException | IllegalStateException e) {
      throw new KeyException("the private key is damaged, or of an unknown kind", e);
    }
  }

  private static Object decrypted(Object key, char[] password) throws KeyException {
    try {
      if (key instanceof PKCS8EncryptedPrivateKeyInfo encrypted) {
        return encrypted.decryptPrivateKeyInfo(new JcePKCSPBEInputDecryptorProviderBuilder()
            .setProvider(new BouncyCastleProvider()).build(password));
      }
      if (key instanceof PEMEncryptedKeyPair encrypted) {
        return encrypted.decryptKeyPair(new BcPEMDecryptorProvider(password));
      }
      return key;
    } catch (IOException | PKCSException e) {
      throw new KeyException("the key is encrypted, and the password is missing or wrong", e);
    }
  }

  private static String blocks(byte[] file, String label) {
    return Pattern.compile("(?s)-----BEGIN (" + label + ")-----.*?(-----END \\1-----|\\z)")
        .matcher(new String(file, StandardCharsets.ISO_8859_1))
        .results().map(MatchResult::group).collect(Collectors.joining("\n"));
  }
}
