"""Writes HEIC files for tests."""
import ctypes


class HeifError(ctypes.Structure):
    _fields_ = [("code", ctypes.c_int), ("subcode", ctypes.c_int), ("message", ctypes.c_char_p)]


def save_heic(picture, path):
    """Pillow cannot write HEIC, so libheif is called."""
    def call(name, *arguments, returns=HeifError):
        function = getattr(ctypes.CDLL("libheif.so.1"), "heif_" + name)
        function.restype = returns
        result = function(*arguments)
        assert returns is not HeifError or not result.code, result.message
        return result

    hevc, rgb, interleaved = 1, 1, 10
    context = ctypes.c_void_p(call("context_alloc", returns=ctypes.c_void_p))
    encoder, image, stride = ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_int()
    call("context_get_encoder_for_format", context, hevc, ctypes.byref(encoder))
    call("image_create", *picture.size, rgb, interleaved, ctypes.byref(image))
    call("image_add_plane", image, interleaved, *picture.size, 8)
    plane = call("image_get_plane", image, interleaved, ctypes.byref(stride), returns=ctypes.c_void_p)
    pixels = picture.tobytes("raw", "RGB", stride.value)
    ctypes.memmove(plane, pixels, len(pixels))
    call("context_encode_image", context, image, encoder, None, None)
    call("context_write_to_file", context, bytes(path))
