package biomatch;

import biomatch.v1.Common.Image;
import biomatch.v1.Common.Probe;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Puts encoded pictures into requests. A file that cannot be read is an UncheckedIOException. */
public final class Pictures {
  private Pictures() {}

  /** Returns a probe or reference of the picture in a file. */
  public static Probe probe(Path file) {
    return Probe.newBuilder().setImage(image(file)).build();
  }

  /** Returns a probe or reference with a copy of these bytes. */
  public static Probe probe(byte[] encoded) {
    return Probe.newBuilder().setImage(image(encoded)).build();
  }

  /** Returns the image in a file. */
  public static Image image(Path file) {
    try {
      return image(Files.readAllBytes(file));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the picture " + file + ": " + e, e);
    }
  }

  /** Returns an image with a copy of these bytes. */
  public static Image image(byte[] encoded) {
    return Image.newBuilder().setData(ByteString.copyFrom(encoded)).build();
  }
}
