"""The parts of the bar charts that measuring scripts draw. Programs in C have match/accuracy/plot.h."""
import html

BOLD = ' font-weight="bold"'


def text(x: float, y: float, words: str, anchor: str = "start", more: str = "") -> str:
    return '<text x="%g" y="%g" text-anchor="%s"%s>%s</text>' % (x, y, anchor, more, html.escape(words, quote=False))


def bar(x: float, y: float, width: float, colour: str, height: float = 16) -> str:
    return '<rect x="%g" y="%g" width="%g" height="%g" fill="%s"/>' % (x, y, width, height, colour)


def document(width: int, height: int, parts: list[str]) -> str:
    return '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" width="%d" font-family="sans-serif" font-size="13">\n%s\n%s\n</svg>\n' % (
        width, height, width, bar(0, 0, width, "#fff", height), "\n".join(parts))
