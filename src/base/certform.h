/*
 * Certificates and keys in other forms than PEM, and the command that converts each.
 *
 * Thread: any.  Owns: nothing; the texts are static. OpenSSL's errors stay as they were.
 */
#ifndef BASE_CERTFORM_H
#define BASE_CERTFORM_H

/* For a file that could not be used: its form and what to do. NULL if the form is not the cause. */
const char *certform_advice(const char *path);

#endif
