"""Writes wheels of Debian's Python packages into a folder. With them, pip needs no network."""
import importlib.metadata
import pathlib
import sys
import zipfile

from wheel.wheelfile import WheelFile

INSTALLED = pathlib.Path("/usr/lib/python3/dist-packages")
CONTENTS = {
    "grpcio": ["grpc", "six.py"],
    "protobuf": ["google/protobuf"],
    "PyYAML": ["yaml"],
    "setuptools": ["setuptools", "pkg_resources", "_distutils_hack"],
    "wheel": ["wheel"],
}

for name, parts in CONTENTS.items():
    package = importlib.metadata.distribution(name)
    stem = f"{name}-{package.version}"
    with WheelFile(f"{sys.argv[1]}/{stem}-py3-none-any.whl", "w", zipfile.ZIP_STORED) as wheel:
        for part in parts:
            for file in [INSTALLED / part, *(INSTALLED / part).rglob("*")]:
                if file.is_file() and file.suffix != ".pyc":
                    wheel.write(file, str(file.relative_to(INSTALLED)))
        metadata = f"Metadata-Version: 2.1\nName: {name}\nVersion: {package.version}\n"
        wheel.writestr(f"{stem}.dist-info/METADATA", metadata)
        wheel.writestr(f"{stem}.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
        wheel.writestr(f"{stem}.dist-info/entry_points.txt", package.read_text("entry_points.txt") or "")
