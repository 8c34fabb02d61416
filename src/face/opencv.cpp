#include "opencv.h"

#include <cstring>
#include <new>
#include <opencv2/dnn.hpp>

extern "C" {
#include "base/log.h"
}

struct opencv_net {
	const struct pack_model *model;
	cv::dnn::Net net;
	std::vector<cv::Mat> out;
};

namespace
{
/* Nothing that OpenCV throws reaches C. */
template <typename Action> int opencv_try(const char *event, const Action &action)
{
	try {
		action();
	} catch (const std::bad_alloc &) {
		return BM_ENOMEM;
	} catch (const std::exception &e) {
		log_error(event, "reason=%s", e.what());
		return BM_EPACK;
	}
	return 0;
}

/* OpenCV names a layer after its output, and one inside the network after its node. */
cv::String opencv_layer(struct opencv_net *net, const char *name)
{
	if (!name)
		return net->net.getUnconnectedOutLayersNames().front();
	for (const char *node : {net->model->inner, net->model->early}) {
		if (node && !std::strcmp(name, node))
			return cv::String("onnx_node!") + name;
	}
	return name;
}
} // namespace

int opencv_open(const struct pack_model *model, struct opencv_net **out)
{
	auto *net = new (std::nothrow) opencv_net;
	int error;

	if (!net)
		return BM_ENOMEM;
	error = opencv_try("model_load_failed", [&] {
		net->model = model;
		net->net = cv::dnn::readNetFromONNX(model->file);
		net->net.setPreferableBackend(cv::dnn::DNN_BACKEND_OPENCV);
		net->net.setPreferableTarget(cv::dnn::DNN_TARGET_CPU);
	});
	if (error) {
		delete net;
		return error;
	}
	*out = net;
	return 0;
}

void opencv_close(struct opencv_net *net)
{
	delete net;
}

int opencv_run(struct opencv_net *net, const uint8_t *samples, size_t pitch,
	       const char *const *names, size_t n, struct network_output *out)
{
	const struct pack_model *model = net->model;

	return opencv_try("model_run_failed", [&] {
		const cv::Mat picture(static_cast<int>(model->height),
				      static_cast<int>(model->width),
				      model->colour == PACK_GREY ? CV_8UC1 : CV_8UC3,
				      const_cast<uint8_t *>(samples), pitch);

		net->net.setInput(cv::dnn::blobFromImage(
			picture, 1.0 / static_cast<double>(model->scale), cv::Size(),
			cv::Scalar::all(static_cast<double>(model->mean))));
		std::vector<cv::String> layers;
		for (size_t i = 0; names && i < n; i++)
			layers.push_back(opencv_layer(net, names[i]));
		if (names)
			net->net.forward(net->out, layers);
		else
			net->out.assign(1, net->net.forward());
		for (size_t i = 0; i < net->out.size(); i++) {
			CV_Assert(net->out[i].isContinuous());
			out[i] = {net->out[i].ptr<float>(), net->out[i].total(),
				  static_cast<size_t>(net->out[i].size[1]), false};
		}
	});
}
