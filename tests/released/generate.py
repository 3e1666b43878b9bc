#!/usr/bin/env python3
"""generate.py COMMIT: writes src/uses.rs, which uses every public path and signature of that release.

It reads rustdoc's JSON, format 57. A directory with those files can be given in place of the commit.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from syntax import Json, Syntax, UnnameableError, tagged

HERE = Path(__file__).resolve().parent
# These modules exist only with the feature of the same name.
OPTIONAL_MODULES = {"backend", "driver", "fake", "file", "http", "kube", "operator", "page", "process"}
# The features of the crates behind `evenkeel` that it lacks, and the conditions under which it enables them.
INNER_FEATURES = {"tokens": 'any(feature = "http", feature = "kube")'}
# The operator's decisions have been hidden and marked "not a stable API" in every release. utoipa generates the other names.
UNSTABLE_PATHS = re.compile(r"evenkeel::core::operator|.*::__path_\w+")
# The public modules of the dependencies' items, which are defined in private ones. The first match applies.
PUBLIC_MODULES = {
    r"(alloc|std)::collections::": "std::collections",
    r"(std::os::unix::net|std::sync::mpsc)::": r"\1",
    r"(?:core|alloc|std)::(\w+)::": r"std::\1",
    r"tokio::sync::(mpsc|watch|oneshot)::": r"tokio::sync::\1",
    r"tokio::(\w+)::": r"tokio::\1",
    r"futures_core::(\w+)::": r"futures::\1",
    r"serde_core::(de|ser)::": r"serde::\1",
    r"serde_json::(raw|value)::": "serde_json::value",
    r"(bytes|jiff|metrics|rustls|serde_json)::": r"\1",
    r"imbl::": "im",
    r"kube_client::": "kube",
    r"tracing_core::": "tracing",
}
# Traits that are unstable, or that the compiler or an internal macro implements.
IGNORED_TRAITS = {"Freeze", "UnsafeUnpin", "StructuralPartialEq", "TrivialClone", "Drop"}


def document(commit: str, directory: Path) -> Path:
    """Builds the JSON for that commit, and returns the directory that holds it."""
    subprocess.run(["git", "clone", "-q", "--shared", HERE / "../..", directory], check=True)
    subprocess.run(["git", "checkout", "-q", commit], cwd=directory, check=True)
    flags = "-Z unstable-options --output-format json --document-hidden-items"
    env = {**os.environ, "RUSTC_BOOTSTRAP": "1", "RUSTDOCFLAGS": flags, "CARGO_TARGET_DIR": str(directory / "target")}
    subprocess.run(
        ["cargo", "doc", "--locked", "--workspace", "--lib", "--no-deps", "--features=evenkeel/openapi"], cwd=directory, env=env, check=True
    )
    return directory / "target/doc"


class Api:
    """The items of the workspace's crates, and the paths under which users can import them."""

    def __init__(self, directory: Path) -> None:
        self.crates = {path.stem: json.loads(path.read_text()) for path in directory.glob("evenkeel*.json")}
        self.definitions: dict[tuple[str, ...], tuple[str, int]] = {}
        for name, crate in self.crates.items():
            for number, summary in crate["paths"].items():
                if summary["crate_id"] == 0:
                    self.definitions[summary["kind"], *summary["path"]] = name, int(number)
        self.paths: dict[tuple[str, int], list[str]] = defaultdict(list)
        self.cfgs: dict[str, set[str]] = {}
        self.visit("evenkeel", self.crates["evenkeel"]["root"], "evenkeel", set())

    def item(self, crate: str, number: int) -> Json:
        return self.crates[crate]["index"][str(number)]

    def definition(self, crate: str, number: int) -> tuple[str, int] | None:
        """Returns the crate that defines the item, and its id there, or None if a dependency defines it."""
        summary = self.crates[crate]["paths"].get(str(number))
        if not summary or summary["crate_id"] == 0:
            return crate, number
        return self.definitions.get((summary["kind"], *summary["path"]))

    def visit(self, crate: str, module: int, prefix: str, cfgs: set[str]) -> None:
        for number in self.item(crate, module)["inner"]["module"]["items"]:
            item = self.item(crate, number)
            use = item["inner"].get("use")
            found = self.definition(crate, use["id"]) if use else (crate, number)
            if use and use["is_glob"]:
                self.visit(*found, prefix, cfgs | cfgs_of(item))
                continue
            name = use["name"] if use else item["name"]
            path = f"{prefix}::{name}"
            if UNSTABLE_PATHS.fullmatch(path):
                continue
            self.cfgs[path] = (
                cfgs | cfgs_of(item) | ({f'feature = "{name}"'} if prefix == "evenkeel" and name in OPTIONAL_MODULES else set())
            )
            if found:
                self.paths[found].append(path)
                if "module" in self.item(*found)["inner"]:
                    self.visit(*found, path, self.cfgs[path])

    def best_path(self, definition: tuple[str, int]) -> str:
        """Returns the item's path that needs the fewest features, preferably under its own name."""
        name = self.item(*definition)["name"]
        if not self.paths.get(definition):
            raise UnnameableError(name)
        return min(self.paths[definition], key=lambda path: (not path.endswith(f"::{name}"), len(self.cfgs[path]), len(path), path))


def cfgs_of(item: Json) -> set[str]:
    """Returns the conditions on features in the item's `cfg` attributes."""
    cfgs = set()
    for text in map(str, item["attrs"]):
        names = re.findall(r'name: "feature", value: Some\("(\w+)"\)', text)
        features = [INNER_FEATURES.get(name, f'feature = "{name}"') for name in names]
        if "CfgTrace" in text and features:
            cfgs |= {f"any({', '.join(features)})"} if "Any(" in text else set(features)
    return cfgs


class Uses:
    """Writes the uses of one crate's items."""

    def __init__(self, api: Api, crate: str) -> None:
        self.api, self.crate = api, crate
        self.syntax = Syntax(self.path_of)
        # The conditions of the paths that the current use names.
        self.cfgs: set[str] = set()

    def item(self, number: int) -> Json:
        return self.api.item(self.crate, number)

    def path_of(self, number: int) -> str:
        if definition := self.api.definition(self.crate, number):
            path = self.api.best_path(definition)
            self.cfgs |= self.api.cfgs[path]
            return path
        segments = self.api.crates[self.crate]["paths"][str(number)]["path"]
        for pattern, module in PUBLIC_MODULES.items():
            if match := re.match(pattern, "::".join(segments)):
                return f"{match.expand(module)}::{segments[-1]}"
        raise UnnameableError("::".join(segments))

    def of(self, number: int) -> Iterator[Callable[[], str]]:
        """Yields a function for each use of the item, which returns its source."""
        kind, inner = tagged(self.item(number)["inner"])
        self.syntax.self_type = "Self"
        if kind == "function":
            yield lambda: self.call(self.path_of(number), self.item(number))
        elif kind == "constant":
            yield lambda: f"const _: {self.syntax.type(inner['type'])} = {self.path_of(number)};"
        elif kind == "type_alias":
            yield lambda: self.function(number, f"-> {self.syntax.type(inner['type'])} {{ x }}")
        elif kind == "trait":
            yield partial(self.implementation, number, with_provided=False)
            yield partial(self.implementation, number, with_provided=True)
        elif kind in ("struct", "enum"):
            yield partial(self.fields if kind == "struct" else self.variants, number)
            yield from self.of_impls([self.item(each) for each in inner["impls"]])

    def of_impls(self, impls: list[Json]) -> Iterator[Callable[[], str]]:
        simple_traits = []
        for item in impls:
            impl = item["inner"]["impl"]
            if not impl["trait"]:
                yield from (partial(self.member, item, self.item(member)) for member in impl["items"])
            elif not (impl["blanket_impl"] or impl["is_negative"] or impl["trait"]["path"].split("::")[-1] in IGNORED_TRAITS):
                is_std = self.api.crates[self.crate]["paths"][str(impl["trait"]["id"])]["path"][0] in ("core", "alloc", "std")
                if is_std and not impl["generics"]["params"] and not impl["trait"]["args"]:
                    simple_traits.append(item)
                else:
                    yield partial(self.bounds, [item])
        if simple_traits:
            yield partial(self.bounds, simple_traits)

    def function(self, number: int, rest: str) -> str:
        """Returns a function whose argument `x` has the item's type."""
        generics = tagged(self.item(number)["inner"])[1]["generics"]
        names = ", ".join(parameter["name"] for parameter in generics["params"])
        return f"fn f{self.syntax.parameters(generics)}(x: {self.path_of(number)}{f'<{names}>' if names else ''}) {rest}"

    def pattern(self, kind: Json | str) -> tuple[str, str]:
        """Returns a pattern that binds the public fields, and the statements that check their types."""
        shape, value = tagged(kind)
        fields = [self.item(number) for number in (value if shape == "tuple" else value["fields"] if value else []) if number is not None]
        bindings = [f"{field['name']}: ref _{i}, " if field["name"] != "type" else f"r#type: ref _{i}, " for i, field in enumerate(fields)]
        checks = [f"is::<{self.syntax.type(field['inner']['struct_field'])}>(_{i}); " for i, field in enumerate(fields)]
        return f"{{ {''.join(bindings)}.. }}", "".join(checks)

    def fields(self, number: int) -> str:
        pattern, checks = self.pattern(self.item(number)["inner"]["struct"]["kind"])
        return self.function(number, f"{{ let {self.path_of(number)} {pattern} = x; {checks}}}") if checks else ""

    def variants(self, number: int) -> str:
        """Returns a match, which has no wildcard unless the release required one."""
        item, arms = self.item(number), []
        for variant in map(self.item, item["inner"]["enum"]["variants"]):
            pattern, checks = self.pattern(variant["inner"]["variant"]["kind"])
            arms.append(f"{variant['name']} {pattern} => {{ {checks}}}")
        wildcard = " _ => {}" if "non_exhaustive" in item["attrs"] else ""
        return self.function(number, f"{{ use {self.path_of(number)} as E; match x {{ E::{' E::'.join(arms)}{wildcard} }} }}")

    def bounds(self, impls: list[Json]) -> str:
        impl = impls[0]["inner"]["impl"]
        self.cfgs |= cfgs_of(impls[0])
        self.syntax.self_type = target = self.syntax.type(impl["for"])
        traits = " + ".join(self.syntax.path(each["inner"]["impl"]["trait"]) for each in impls)
        traits = re.sub(r"&(?!')", "&'static ", traits)
        generics = impl["generics"]
        if impl["is_synthetic"] and generics["params"]:
            return ""  # rustdoc omits the type's own bounds from the implementations of auto traits
        names = "".join(f"{parameter['name']}, " for parameter in generics["params"] if "lifetime" not in parameter["kind"])
        parameters = self.syntax.parameters(generics)
        with_x = f"{parameters[:-1]}, X: {traits}>" if parameters else f"<X: {traits}>"
        return f"fn has{with_x}() {{}} fn f{parameters}(){self.syntax.where(generics)} {{ has::<{names}{target}>() }}"

    def member(self, impl_item: Json, item: Json) -> str:
        impl = impl_item["inner"]["impl"]
        self.cfgs |= cfgs_of(impl_item) | cfgs_of(item)
        self.syntax.self_type = self.syntax.type(impl["for"])
        path = f"<{self.syntax.self_type}>::{item['name']}"
        if constant := item["inner"].get("assoc_const"):
            return f"const _: {self.syntax.type(constant['type'])} = {path};"
        return self.call(path, item, impl["generics"])

    def call(self, path: str, item: Json, *outer: Json) -> str:
        """Returns a function with the released signature that calls the current function."""
        function = item["inner"]["function"]
        header, inputs, generics = function["header"], function["sig"]["inputs"], (*outer, function["generics"])
        types, output = [self.syntax.type(kind) for _, kind in inputs], self.syntax.output(function["sig"])
        parameters = self.syntax.parameters(*generics)
        # A free function has no `self` from which the result could borrow.
        if inputs and inputs[0][0] == "self" and re.match(r"&(?!')", types[0]):
            types[0] = f"&'s {types[0][1:]}"
            output = re.sub(r"&(?!')", "&'s ", output).replace("'_", "'s")
            parameters = f"<'s, {parameters[1:]}" if parameters else "<'s>"
        named = [
            each["name"] for each in function["generics"]["params"] if not each["kind"].get("type", {"is_synthetic": True})["is_synthetic"]
        ]
        arguments = ", ".join(f"_{i}" for i in range(len(inputs)))
        call = f"{path}{'::<' + ', '.join(named) + '>' if named else ''}({arguments}){'.await' * header['is_async']}"
        declared = ", ".join(f"_{i}: {kind}" for i, kind in enumerate(types))
        qualifier = "const " * header["is_const"] + "async " * header["is_async"]
        return f"{qualifier}fn f{parameters}({declared}){output}{self.syntax.where(*generics)} {{ {call} }}"

    def implementation(self, number: int, *, with_provided: bool) -> str:
        trait, methods = self.item(number)["inner"]["trait"], []
        self.syntax.self_type = "Self"
        for item in map(self.item, trait["items"]):
            function = item["inner"]["function"]
            if with_provided or not function["has_body"]:
                inputs = ", ".join(
                    f"{'self' if name == 'self' else '_'}: {self.syntax.type(kind)}" for name, kind in function["sig"]["inputs"]
                )
                generics = function["generics"]
                signature = (
                    f"{self.syntax.parameters(generics)}({inputs}){self.syntax.output(function['sig'])}{self.syntax.where(generics)}"
                )
                methods.append(f"fn {item['name']}{signature} {{ loop {{}} }}")
        as_object = f" fn f(_: &dyn {self.path_of(number)}) {{}}" if trait["is_dyn_compatible"] else ""
        return f"struct X; impl {self.path_of(number)} for X {{ {' '.join(methods)} }}{as_object}"


def source(api: Api) -> Iterator[str]:
    lines: dict[str, list[str]] = defaultdict(list)
    for path, cfgs in sorted(api.cfgs.items()):
        lines[", ".join(sorted(cfgs))].append(f"use {path} as _;")
    for crate, number in sorted(api.paths, key=lambda definition: min(api.paths[definition])):
        uses = Uses(api, crate)
        for write in uses.of(number):
            uses.cfgs = set()
            try:
                if text := write():
                    lines[", ".join(sorted(uses.cfgs))].append(f"const _: () = {{ {text} }};")
            except UnnameableError as error:
                print(f"{api.best_path((crate, number))}: omitted a use of {error}", file=sys.stderr)
    yield "fn is<T: ?Sized>(_: &T) {}"
    for cfgs, group in sorted(lines.items()):
        yield from [f"#[cfg(all({cfgs}))]", "const _: () = {", *dict.fromkeys(group), "};"]


def main(release: str) -> None:
    with tempfile.TemporaryDirectory() as scratch:
        api = Api(Path(release) if Path(release).is_dir() else document(release, Path(scratch)))
    header = f"//! Uses every public path and signature of a release. @generated by generate.py from {Path(release).name}."
    (HERE / "src/uses.rs").write_text("\n".join([header, *source(api), ""]))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
