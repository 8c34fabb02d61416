"""Writes the tiny transformers of results_test.c as PyTorch exports them, and PyTorch's outputs.

Run it from the top of the repository, with torch and onnx installed, only to change them. The number in a name is the version of
ONNX's operators; each version also spells attention and the head in another of the usual ways.
"""
import torch
from torch import Tensor, nn
from torch.nn import functional


class Transformer(nn.Module):
    def __init__(self, version: int, width: int) -> None:
        super().__init__()
        self.version = version
        self.patches = nn.Conv2d(3, width, (4, 2), (4, 2))
        self.token, self.places = nn.Parameter(torch.randn(1, 1, width)), nn.Parameter(torch.randn(1, 25, width))
        self.norm = nn.LayerNorm(width)
        nn.init.normal_(self.norm.weight, 1, 0.3)
        nn.init.normal_(self.norm.bias)
        self.qkv, self.project = nn.Linear(width, 3 * width), nn.Linear(width, width)
        self.mlp = nn.Sequential(nn.Linear(width, 21), nn.GELU(), nn.Linear(21, 9), nn.ReLU6(), nn.Linear(9, width), nn.ReLU())

    def attend(self, x: Tensor) -> Tensor:
        batch, count, width = x.shape
        qkv = self.qkv(x).reshape(batch, count, 3, 2, width // 2).permute(2, 0, 3, 1, 4)
        if self.version == 11:
            x = (qkv[0].float() @ qkv[1].transpose(-2, -1) * 0.7).softmax(-1) @ qkv[2]
        elif self.version == 17:
            x = functional.scaled_dot_product_attention(*qkv.unbind(0))
        else:
            q, k, v = (each.reshape(batch, count, 2, -1).transpose(1, 2) for each in self.qkv(x).chunk(3, -1))
            x = (q @ k.transpose(-2, -1) / -2).softmax(-1) @ v
        return self.project(x.transpose(1, 2).reshape(batch, count, width))

    def forward(self, picture: Tensor) -> Tensor:
        grid = self.patches(picture)
        x = torch.cat([self.token.expand(grid.shape[0], -1, -1), grid.flatten(2).transpose(1, 2)], 1) + self.places
        x = x + self.attend(self.norm(x))
        x = x + self.mlp(self.norm(x))
        if self.version == 11:
            # Nearly GELU and nearly a normalisation: neither may be mistaken for one.
            x = x * (1 + torch.erf(x / 2)) * 0.5
            return ((x - x.mean(-1, keepdim=True)) / ((x * x).mean(-1, keepdim=True) + 0.1).sqrt()).flatten(1)
        if self.version == 17:
            return functional.normalize(x[:, 0] + x[:, 1:].mean(1))
        return torch.cat([x.tanh().flatten(1), self.mlp(self.norm(grid.permute(0, 2, 3, 1))).mean((1, 2))], 1)


def main() -> None:
    torch.manual_seed(1)
    picture = (torch.arange(12 * 16 * 3) ** 2 % 251).reshape(1, 12, 16, 3).permute(0, 3, 1, 2) / 128 - 1
    for version, width in (11, 18), (17, 32), (20, 20):
        network = Transformer(version, width).eval()
        torch.onnx.export(network, picture, "tests/fuzz/corpus/nn/transformer-%d.onnx" % version, opset_version=version,
                          input_names=["x"], dynamic_axes={"x": {0: "batch"}}, dynamo=False)
        network(picture).detach().numpy().astype("<f4").tofile("tests/unit/nn/transformer-%d.f32" % version)


if __name__ == "__main__":
    main()
