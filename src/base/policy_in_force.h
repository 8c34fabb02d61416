/* The file beside the store in which the daemon keeps its policy, behind a line with a checksum. */
#ifndef BASE_POLICY_IN_FORCE_H
#define BASE_POLICY_IN_FORCE_H

#define POLICY_IN_FORCE_FILE "policy.in-force"

#endif
