/** Keeps `docs/requirements.md` true to the source: its programs, and its ports. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { nodePorts } from "#api/rules/service-allocation/ranges.ts";
import { defaultPorts } from "#api/services/kept-ports.ts";
import { programs } from "#doctor/programs.ts";

const root = join(import.meta.dirname, "../..");
const page = readFileSync(join(root, "docs/requirements.md"), "utf8");
const section = (heading: string) => page.split("\n## ").find((text) => text.startsWith(heading)) ?? "";

it("lists the programs as the doctor knows them", () => {
  const rows = programs.map(
    ({ name, debianPackage, use, versions }) =>
      `| \`${name}\` | ${debianPackage} | ${use} | ${versions?.oldest ?? "any"} | ${versions?.newestTried ?? "–"} |`,
  );
  expect(section("Programs").match(/^\| `[\w.-]+` \|.*/gm)).toEqual(rows);
});

it("lists every port that an adapter binds", () => {
  const source = join(root, "src");
  const constants = readdirSync(source, { recursive: true, encoding: "utf8" })
    .filter((file) => /^(platform\/(lan|wireguard)|capabilities\/(names|ingress)\/linux)\/[\w-]+\.ts$/.test(file))
    .flatMap(
      (file) =>
        readFileSync(join(source, file), "utf8").match(/(?<=^(?:export )?const \w*[pP]orts? = )[[\d].*/gm) ?? [],
    );
  const fixed = constants.flatMap((text) => text.replaceAll("_", "").match(/\d+/g) ?? []).map(Number);
  expect(fixed).toEqual(expect.arrayContaining([5353, 10_056]));
  const cells = section("Ports").match(/^\| \d[^|]*/gm) ?? [];
  const ranges = Array.from(cells.join().matchAll(/(\d+)(?:–(\d+))?/g), ([, first, last = first]) => ({
    first: Number(first),
    last: Number(last),
  }));
  const used = [...fixed, ...Object.values(defaultPorts), nodePorts.first, nodePorts.last];
  expect(used.filter((port) => !ranges.some(({ first, last }) => first <= port && port <= last))).toEqual([]);
});
