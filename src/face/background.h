/* What is beside and above a head. */
#ifndef FACE_BACKGROUND_H
#define FACE_BACKGROUND_H

#include "canvas.h"
#include "geometry.h"

struct background {
	/* The mean step of brightness outside head and hair; -1 if too little of that shows. */
	double clutter;
	/* The brightness that 95 % of the head and its surroundings stay below; 0 if unknown. */
	double brightest;
};

/* Measures a BGR picture. The clutter takes most of the time, and is -1 unless wanted. Throws. */
background background_measure(const canvas &picture, const geometry_head &head, bool with_clutter);

#endif
