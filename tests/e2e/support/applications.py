"""What the tests of the morph check share: a purpose that has it, and a morph of two photographs."""
from PIL import Image

from facefirst import opened, saved
from messages import analysis, common
from served import ANALYSIS

MORPHS = "morphs: {gallery: people, bpcer: 0.01, gallery_size: 3000}"
KIOSK = """  - {name: %s, legal_basis: test, classes: [lane], priority: kiosk, operations: [compare, verify_document, enrol], pictures: files,
     galleries: [people, others], target_fmr: 0.0001, target_fpir: 0.01, gallery_size: 100, max_candidates: 1, raw_scores: true,
     refer_fmr: 0.01, cases: {open: [uncertain], keep: 1h, keep_image: true}, %s}
"""


def blend(client, *photographs, share=0.6):
    """A plain morph: a mix of two photographs whose eyes are brought to the same place."""
    def upright(data):
        found = client.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose="gate", image=common.Image(data=data)), analysis.AnalyseResponse)
        left, right = (complex(point.x, point.y) for point in found.report.faces[0].landmarks[:2])
        step = (right - left) / 70
        corner = left - step * complex(125, 170)
        return opened(data).transform((320, 400), Image.AFFINE, (step.real, -step.imag, corner.real, step.imag, step.real, corner.imag), Image.BICUBIC)
    return saved(Image.blend(*map(upright, photographs), share))
