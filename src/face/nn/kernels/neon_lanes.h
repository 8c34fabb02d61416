/* NEON: four registers hold a group of channels. */
#ifndef FACE_NN_NEON_LANES_H
#define FACE_NN_NEON_LANES_H

#include <arm_neon.h>

#define VEC   float32x4_t
#define WIDTH 4

#define vec_load(p)         vld1q_f32(p)
#define vec_store(p, x)     vst1q_f32(p, x)
#define vec_add(a, b)       vaddq_f32(a, b)
#define vec_fma(a, b, c)    vfmaq_f32(c, a, b)
#define vec_spread(p)       vld1q_dup_f32(p)
#define vec_relu(x)         vmaxq_f32(x, vdupq_n_f32(0))
#define vec_prelu(x, slope) vbslq_f32(vcltzq_f32(x), vmulq_f32(x, slope), x)

#endif
