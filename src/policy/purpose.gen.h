/* Generated from src/policy/purpose.yaml by `make generated`. Do not edit. */
/* clang-format off */
#ifndef POLICY_PURPOSE_GEN_H
#define POLICY_PURPOSE_GEN_H

#define POLICY_MAX_CANDIDATES 256
#define POLICY_MAX_FRAMES 5
#define POLICY_MAX_REFERENCES 16
#define POLICY_DEFAULT_REFERENCES 4
#define POLICY_MAX_AGE 150

#endif
