#include "padding.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>

namespace
{
/* A row or column is judged by this many of its pixels. */
constexpr int SAMPLES = 64;
/* A plain line differs from its colour by at most this much on average, in grey levels. */
constexpr double PLAIN = 0.4;
/* Compression disturbs a bar this far from the scene, in pixels of the file. */
constexpr int BLOCK = 16;
/* That disturbance is at most this share of the JPEG's mean quantisation step. */
constexpr double RINGING = 0.125;
/* Scaling spreads an edge over this many lines. */
constexpr int EDGE_LINES = 2;
/* Behind an edge, a pixel is this much and this many times further from the bar's colour. */
constexpr double EDGE_LEVELS = 6, EDGE_TIMES = 4;
/* An edge shows at this many samples. At the others, the scene may have the bar's colour. */
constexpr int EDGE_SAMPLES = SAMPLES / 3;
/* A driver may pad a picture that the camera has padded in another colour. */
constexpr int LAYERS = 2;
/* A scene below this share of the file may be a print on a plain wall, unless the rest is black. */
constexpr double LEAST_SHARE = 0.25, BLACK = 24;

enum side { TOP, BOTTOM, LEFT, RIGHT, SIDES };
using depths = std::array<int, SIDES>;
using samples = std::array<double, SAMPLES>;

/* PLAIN, RINGING and BLOCK at the size and the compression of one picture. */
struct tolerance {
	double plain, ringing;
	int block;
};

int count_lines(const cv::Mat &pixels, side from)
{
	return from < LEFT ? pixels.rows : pixels.cols;
}

/* Returns brightness, since compression smears colour much further across an edge. */
samples sample_line(const cv::Mat &pixels, side from, int depth)
{
	const int line =
		from == TOP || from == LEFT ? depth : count_lines(pixels, from) - 1 - depth;
	const int length = from < LEFT ? pixels.cols : pixels.rows;
	samples out;
	int half = 1;

	for (double &level : out) {
		const int along = half * length / (2 * SAMPLES);
		const cv::Vec3b pixel = from < LEFT ? pixels.at<cv::Vec3b>(line, along)
						    : pixels.at<cv::Vec3b>(along, line);

		level = 0.114 * pixel[0] + 0.587 * pixel[1] + 0.299 * pixel[2];
		half += 2;
	}
	return out;
}

double find_outer_level(const cv::Mat &pixels, side from)
{
	samples line = sample_line(pixels, from, 0);

	std::nth_element(line.begin(), line.begin() + SAMPLES / 2, line.end());
	return line[SAMPLES / 2];
}

double find_deviation(const samples &line, double level)
{
	const auto add = [level](double sum, double one) { return sum + std::abs(one - level); };

	return std::accumulate(line.begin(), line.end(), 0.0, add) / SAMPLES;
}

int count_plain_lines(const cv::Mat &pixels, side from, double most)
{
	const double level = find_outer_level(pixels, from);
	int n = 0;

	while (n < count_lines(pixels, from) &&
	       find_deviation(sample_line(pixels, from, n), level) <= most)
		n++;
	return n;
}

bool is_bar_edge(const samples &outer, const samples &inner, double level)
{
	const double least = EDGE_LEVELS + EDGE_TIMES * find_deviation(outer, level);

	return std::count_if(inner.begin(), inner.end(), [level, least](double one) {
		       return std::abs(one - level) >= least;
	       }) >= EDGE_SAMPLES;
}

/* Returns the depth of a bar that begins with this many plain lines, or 0 if it has no edge. */
int find_bar_depth(const cv::Mat &pixels, side from, int plain, const tolerance &allowed)
{
	const double level = find_outer_level(pixels, from);
	const int end = std::min(plain + allowed.block, count_lines(pixels, from) - EDGE_LINES);

	if (!plain && find_deviation(sample_line(pixels, from, 0), level) > allowed.ringing)
		return 0;
	for (int last = std::max(plain - 1, 0); last < end; last++) {
		const samples outer = sample_line(pixels, from, last);

		/* Saturated colours are clipped, which disturbs the brightness beside an edge. */
		if (find_deviation(outer, level) > (plain ? EDGE_TIMES : 1) * allowed.ringing)
			break;
		if (is_bar_edge(outer, sample_line(pixels, from, last + EDGE_LINES), level))
			return last + EDGE_LINES;
	}
	return 0;
}

cv::Rect find_inside(const cv::Size &size, const depths &bars)
{
	return {bars[LEFT], bars[TOP], size.width - bars[LEFT] - bars[RIGHT],
		size.height - bars[TOP] - bars[BOTTOM]};
}

/* Beside a scene of the same brightness, a bar shows no edge. It is then known by its twin. */
void add_twin_bars(const cv::Mat &pixels, const depths &plain, int block, depths &bars)
{
	for (const side from : {TOP, BOTTOM, LEFT, RIGHT}) {
		const auto twin = static_cast<side>(from ^ 1);

		if (!bars[from] && plain[from] && plain[from] + block >= bars[twin] &&
		    std::abs(find_outer_level(pixels, from) - find_outer_level(pixels, twin)) <= 1)
			bars[from] = bars[twin];
	}
}

/* A bar's edge is looked for only between the bars of the neighbouring sides. */
cv::Rect peel_bars(const cv::Mat &pixels, const tolerance &allowed)
{
	depths plain = {}, bars = {};

	for (const side from : {TOP, BOTTOM, LEFT, RIGHT})
		plain[from] = count_plain_lines(pixels, from, allowed.plain);
	const cv::Rect rest = find_inside(pixels.size(), plain);
	if (rest.empty())
		return rest;
	for (const side from : {TOP, BOTTOM, LEFT, RIGHT})
		bars[from] = find_bar_depth(from < LEFT ? pixels.colRange(rest.x, rest.br().x)
							: pixels.rowRange(rest.y, rest.br().y),
					    from, plain[from], allowed);
	add_twin_bars(pixels, plain, allowed.block, bars);
	return find_inside(pixels.size(), bars);
}
} // namespace

cv::Rect padding_find_scene(const view &at, double jpeg_step)
{
	const canvas &picture = at.picture;
	const cv::Mat pixels = picture.is_decoded() ? picture.whole() : picture.overview;
	const int by = picture.is_decoded() ? 1 : cvRound(1 / picture.overview_scale);
	/* Shrinking has averaged the noise away, so less of it shows a real surface. */
	const int scale = by * at.scale;
	const tolerance allowed = {PLAIN / scale, std::max(PLAIN, RINGING * jpeg_step) / scale,
				   BLOCK / scale + 1};
	cv::Rect scene({}, pixels.size());

	for (int i = 0; i < LAYERS; i++) {
		const cv::Rect inside = peel_bars(pixels(scene), allowed);

		if (std::min(inside.width, inside.height) <= EDGE_LINES ||
		    inside.size() == scene.size())
			break;
		scene = inside + scene.tl();
	}
	if (scene.area() < LEAST_SHARE * pixels.size().area() &&
	    find_outer_level(pixels, scene.y ? TOP : BOTTOM) > BLACK)
		return picture.bounds();
	/* An overview may lack a last line that is only partly filled. */
	const cv::Point end(scene.br().x == pixels.cols ? picture.cols : scene.br().x * by,
			    scene.br().y == pixels.rows ? picture.rows : scene.br().y * by);
	return cv::Rect(scene.tl() * by, end) & picture.bounds();
}
