/*
 * The features of the service.
 */
#ifndef SERVICE_FEATURES_H
#define SERVICE_FEATURES_H

#include "service/core/feature.h"

/* NULL after the last. */
extern const struct feature *const service_features[];

#endif
