/*
 * The quality components of ISO/IEC 29794-5 under the names, formulae and values of the standard's
 * reference implementation, OFIQ 1.1 (BSI, https://github.com/BSI-OFIQ/OFIQ-Project). They stand
 * beside our own (biomatch/quality.h), so that pictures can be compared with what other products
 * say of them. No decision depends on them.
 *
 * Each has a native value, as measured, and a value of 0 to 100, more being better. Only those are
 * assessed that follow from the points of a face and from luminance; the others need models of
 * OFIQ's own.
 *
 * Thread: any.  Owns: nothing.
 */
#ifndef FACE_QUALITY_OFIQ_H
#define FACE_QUALITY_OFIQ_H

#ifdef __cplusplus
extern "C" {
#endif

/* X(symbol, name), in the order of the standard's identifiers. */
#define OFIQ_COMPONENTS_LIST(X)                                                                    \
	X(UNIFIED_QUALITY_SCORE, "UnifiedQualityScore")                                            \
	X(BACKGROUND_UNIFORMITY, "BackgroundUniformity")                                           \
	X(ILLUMINATION_UNIFORMITY, "IlluminationUniformity")                                       \
	X(LUMINANCE_MEAN, "LuminanceMean")                                                         \
	X(LUMINANCE_VARIANCE, "LuminanceVariance")                                                 \
	X(UNDER_EXPOSURE, "UnderExposurePrevention")                                               \
	X(OVER_EXPOSURE, "OverExposurePrevention")                                                 \
	X(DYNAMIC_RANGE, "DynamicRange")                                                           \
	X(SHARPNESS, "Sharpness")                                                                  \
	X(COMPRESSION, "CompressionArtifacts")                                                     \
	X(NATURAL_COLOUR, "NaturalColour")                                                         \
	X(SINGLE_FACE, "SingleFacePresent")                                                        \
	X(EYES_OPEN, "EyesOpen")                                                                   \
	X(MOUTH_CLOSED, "MouthClosed")                                                             \
	X(EYES_VISIBLE, "EyesVisible")                                                             \
	X(MOUTH_OCCLUSION, "MouthOcclusionPrevention")                                             \
	X(FACE_OCCLUSION, "FaceOcclusionPrevention")                                               \
	X(INTER_EYE_DISTANCE, "InterEyeDistance")                                                  \
	X(HEAD_SIZE, "HeadSize")                                                                   \
	X(CROP_LEFT, "LeftwardCropOfTheFaceImage")                                                 \
	X(CROP_RIGHT, "RightwardCropOfTheFaceImage")                                               \
	X(MARGIN_ABOVE, "MarginAboveOfTheFaceImage")                                               \
	X(MARGIN_BELOW, "MarginBelowOfTheFaceImage")                                               \
	X(POSE_YAW, "HeadPoseYaw")                                                                 \
	X(POSE_PITCH, "HeadPosePitch")                                                             \
	X(POSE_ROLL, "HeadPoseRoll")                                                               \
	X(EXPRESSION, "ExpressionNeutrality")                                                      \
	X(HEAD_COVERINGS, "NoHeadCoverings")

enum ofiq_component {
#define OFIQ_SYMBOL(symbol, name) OFIQ_##symbol,
	OFIQ_COMPONENTS_LIST(OFIQ_SYMBOL)
#undef OFIQ_SYMBOL
		OFIQ_COMPONENTS
};

/* The value of a component that was not assessed. Its native value is not a number. */
#define OFIQ_NOT_ASSESSED (-1)

/* "DynamicRange" */
const char *ofiq_name(enum ofiq_component component);
/* 0 to 100, or OFIQ_NOT_ASSESSED. */
int ofiq_value(enum ofiq_component component, double native);

#ifdef __cplusplus
}
#endif

#endif
