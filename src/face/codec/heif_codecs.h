/*
 * The decoders that libheif hands the pictures of HEIC and AVIF to. Its own start threads, which
 * the sandbox kills, and keep memory for whatever size a picture says it has. These
 * work in the calling thread and refuse more pixels than FACE_MAX_PHOTO_PIXELS.
 */
#ifndef FACE_CODEC_HEIF_CODECS_H
#define FACE_CODEC_HEIF_CODECS_H

/* Makes libheif prefer them, once for the process. Any thread. */
void heif_codecs_register(void);

#endif
