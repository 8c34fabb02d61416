/*
 * recognisers_pipe PRECISION [FILE WIDTH HEIGHT MEAN SCALE]: lets bench/recognisers check another
 * architecture under qemu. It reads one picture's samples from standard input, and writes the first
 * output as floats. Without a file, it prints the name of the precision's kernel, if there is one.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "recognisers.h"

static bool pipe_run(struct nn *net, size_t pitch, size_t height, float mean, float scale)
{
	uint8_t *samples = calloc(height, pitch);
	const float *output = NULL;
	size_t len = 0;

	if (samples && fread(samples, pitch, height, stdin) == height)
		output = recognisers_run(net, samples, pitch, mean, scale, &len);
	free(samples);
	return output && fwrite(output, sizeof(*output), len, stdout) == len;
}

static bool pipe_network(enum nn_precision precision, char **words)
{
	const unsigned width = (unsigned)strtoul(words[1], NULL, 10);
	const unsigned height = (unsigned)strtoul(words[2], NULL, 10);
	char message[NN_MESSAGE_LEN] = "the file cannot be read";
	struct nn *net = NULL;
	uint8_t *file;
	size_t len;
	bool done;

	if (!file_read(words[0], NN_MAX_BYTES, &file, &len)) {
		net = recognisers_open(file, len, width, height, 0, precision, message);
		free(file);
	}
	if (!net) {
		fprintf(stderr, "%s: %s\n", words[0], message);
		return false;
	}
	done = pipe_run(net, (size_t)width * nn_channels(net), height, strtof(words[3], NULL),
			strtof(words[4], NULL));
	nn_close(net);
	return done;
}

int main(int argc, char **argv)
{
	enum nn_precision precision;

	if (argc != 2 && argc != 7) {
		fputs("usage: recognisers_pipe PRECISION [FILE WIDTH HEIGHT MEAN SCALE]\n", stderr);
		return 2;
	}
	precision = (enum nn_precision)strtoul(argv[1], NULL, 10);
	if (argc == 2)
		return puts(recognisers_kernel(0, precision) ?: "") < 0;
	return !pipe_network(precision, argv + 2);
}
