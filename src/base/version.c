#include "version.h"

const char bm_version[] = BIOMATCH_VERSION;
