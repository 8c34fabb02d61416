/*
 * The program biomatch-face but for its main, which tests replace together with the
 * engine to play a worker that a picture has taken over.
 */
#ifndef FACE_SANDBOX_WORKER_H
#define FACE_SANDBOX_WORKER_H

/* Loads the models of a pack, confines itself, and forks a process for each picture. */
int worker_main(int argc, char **argv);

#endif
