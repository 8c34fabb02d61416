/*
 * The version of this build, as scripts/version prints it. It is in one small object, so that
 * another commit compiles nothing else anew.
 *
 * Thread: any.
 */
#ifndef BASE_VERSION_H
#define BASE_VERSION_H

extern const char bm_version[];

#endif
