#include "biomatch/client.h"

const char BIOMATCH_ABI = 0;
