"""Files as a flatbed scanner writes them."""
import io

from PIL import Image

A4 = 2480, 3508  # pixels at 300 dpi


def scan(photograph: bytes, kind: str) -> bytes:
    """Returns an uncompressed form of 26 MB with the photograph in a corner. The kind is TIFF or BMP."""
    page, file = Image.new("RGB", A4, (246, 246, 244)), io.BytesIO()
    page.paste(Image.open(io.BytesIO(photograph)), (1800, 250))
    page.save(file, kind, dpi=(300, 300))
    return file.getvalue()
