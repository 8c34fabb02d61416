/*
 * A network's file. The input is the file itself; whatever opens also runs, for a small picture
 * and within a small number of multiplications.
 */
#include <errno.h>
#include <sys/prctl.h>

#include "face/nn/nn.h"
#include "fuzz.h"

#define WIDTH  16
#define HEIGHT 12

static struct nn_room *room;

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	/* Two large pages, wiped for each input, would take most of the time. */
	REQUIRE(!prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0));
	REQUIRE(!nn_room_open(&room));
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct nn_options options = {
		.room = room, .width = WIDTH, .height = HEIGHT, .max_work = 1000000};
	static uint8_t samples[WIDTH * HEIGHT * 4];
	char message[NN_MESSAGE_LEN];
	struct nn_picture picture = {.samples = samples, .scale = 1};
	struct nn *net;
	size_t channels, len = 0;
	int error = nn_open(data, size, &options, &net, message);

	if (error) {
		REQUIRE(error == BM_ENOMEM || ((error == BM_EPACK || error == BM_EINVAL) &&
					       *message && strlen(message) < sizeof(message)));
		return 0;
	}
	picture.pitch = WIDTH * nn_channels(net);
	REQUIRE(picture.pitch <= sizeof(samples) / HEIGHT);
	nn_run(net, &picture);
	REQUIRE(!nn_output(net, NULL, &len, &channels) == !len);
	nn_close(net);
	return 0;
}
