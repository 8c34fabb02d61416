"""The metrics of the daemon and the gateways: their tables and their reference."""
from collections.abc import Iterator

from text import Files, Row, c_block, c_text, c_texts, check, load, roff, series

COUNTED = "src/watch/metrics/metrics.yaml"
LOOKED_UP = "src/watch/metrics/scrape.yaml"
# What Prometheus sees of a kind: its type, where that differs, and its further series.
TYPES = {"level": "gauge", "time": "gauge", "proportion": "gauge", "shares": "histogram"}
SUFFIXES = {"summary": ("_sum", "_count"), "histogram": ("_bucket", "_sum", "_count"), "shares": ("_bucket", "_sum", "_count"),
            "proportion": ("_trials_total", "_hits_total", "_expected_total")}


def with_suffixes(metrics: Row) -> Row:
    return {name + suffix: metric for name, metric in metrics.items() for suffix in ("", *SUFFIXES.get(metric["kind"], ()))}


def of_daemon() -> Row:
    return load(COUNTED) | load(LOOKED_UP)


def put_counted(files: Files) -> None:
    metrics = load(COUNTED)
    check(COUNTED, metrics, "id kind labels series help", "")
    ids = [f"METRICS_{metric['id']} /* {', '.join(metric['labels'])} */" for metric in metrics.values()]
    rows = (f"{{{c_text(name)}, {c_text(metric['help'].removesuffix('.'))}, METRICS_{metric['kind'].upper()}, {metric['series']}, "
            f"{c_texts(metric['labels'])}}}" for name, metric in metrics.items())
    files.put_c(COUNTED.replace(".yaml", ".gen.h"), COUNTED, c_block("enum metrics_id", [*ids, "METRICS_FAMILIES"]))
    files.put_c(COUNTED.replace(".yaml", ".gen.c"), COUNTED,
                ['#include "family.h"', *c_block("const struct metrics_family metrics_families[METRICS_FAMILIES] =", rows)])


def c_metric(name: str, metric: Row) -> str:
    return f'{{"{name}", "{metric["kind"]}", {c_text(metric["help"])}, {c_texts(metric.get("labels", ()))}}}'


def put_looked_up(files: Files) -> None:
    metrics = load(LOOKED_UP)
    check(LOOKED_UP, metrics, "kind help", "labels optional")
    header, rows = ["", f"#define SCRAPE_FAMILIES {len(metrics)}", ""], []
    for number, (name, metric) in enumerate(metrics.items()):
        labels = metric.get("labels", ())
        parameters = "".join(f"const char *{label}, " for label in labels)
        values = f"(const char *[]){{{', '.join(labels)}}}" if labels else "NULL"
        header.append(f"static inline void metric_{name.removeprefix('biomatch_')}(struct scrape *out, {parameters}double value) "
                      f"{{ scrape_add(out, {number}, {values}, value); }}")
        rows.append(f"{{{c_metric(name, metric)}, {'true' if labels and not metric.get('optional') else 'false'}}}")
    files.put_c(LOOKED_UP.replace(".yaml", ".gen.h"), LOOKED_UP, header)
    files.put_c(LOOKED_UP.replace(".yaml", ".gen.c"), LOOKED_UP,
                ['#include "scrape.h"', *c_block("const struct scrape_family scrape_families[SCRAPE_FAMILIES] =", rows)])


def put_gateway(files: Files, source: str) -> None:
    metrics = load(source)
    check(source, metrics, "kind help", "labels")
    header, code = ["", '#include "watch/metrics/metrics.h"', ""], ['#include "metrics.gen.h"', ""]
    for name, metric in with_suffixes(metrics).items():
        variable = "const struct metric metric_" + name.removeprefix("biomatch_")
        header.append(f"extern {variable};")
        code.append(f"{variable} = {c_metric(name, metric)};")
    files.put_c(source.replace(".yaml", ".gen.h"), source, header)
    files.put_c(source.replace(".yaml", ".gen.c"), source, code)


def facts(metric: Row) -> str:
    kind: str = metric["kind"]
    return TYPES.get(kind, kind) + (" by " + ", ".join(metric["labels"]) if "labels" in metric else "")


def texts(name: str, metric: Row) -> Iterator[str]:
    yield metric["help"]
    if metric["kind"] == "proportion":
        yield ("The label `bound` has the estimate and its 95 % interval. "
               f"The counts are in {series((f'`{name}{suffix}`' for suffix in SUFFIXES['proportion']), 'and')}.")


def manual(metrics: Row) -> Iterator[str]:
    for name, metric in sorted(metrics.items()):
        yield from (".TP", rf".B {name} \fR({facts(metric)})", *(line for text in texts(name, metric) for line in roff(text)))


def generate(files: Files) -> None:
    put_counted(files)
    put_looked_up(files)
    files.put_section("biomatchd.8", "METRICS", f"{COUNTED} and {LOOKED_UP}", manual(of_daemon()))
    for name in ("osia", "mosip"):
        source = f"src/gateway/{name}/metrics.yaml"
        put_gateway(files, source)
        files.put_section(f"biomatch-{name}.8", "METRICS", source, manual(load(source)))
