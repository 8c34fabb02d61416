package biomatch;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The contents of certificate and key files at one moment. A renewal makes two readings differ. */
record KeyFiles(Map<Path, ByteBuffer> contents) {
  interface Parser<T> {
    T parse(byte[] content) throws IOException, GeneralSecurityException;
  }

  static KeyFiles read(List<Path> files) throws IOException {
    var contents = new HashMap<Path, ByteBuffer>();
    for (Path file : files) {
      try {
        contents.put(file, ByteBuffer.wrap(Files.readAllBytes(file)));
      } catch (IOException e) {
        throw new IOException(file + ": cannot be read: " + e, e);
      }
    }
    return new KeyFiles(contents);
  }

  /** Parses one file, and names it in an error. */
  <T> T parse(Path file, Parser<T> parser) throws IOException {
    try {
      return parser.parse(contents.get(file).array());
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException(file + ": " + e.getMessage(), e);
    }
  }
}
