/*
 * biomatch-face: looks at pictures for the daemon that started it, each in a process of
 * its own. Started with a socket at a fixed descriptor; not for people.
 */
#include "worker.h"

int main(int argc, char **argv)
{
	return worker_main(argc, argv);
}
