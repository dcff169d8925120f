import { readdirSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { findTestFiles, selectFiles, subjects } from "./selection.ts";
import { slowFiles } from "./slow-files.ts";

const include = ["{src,scripts}/**/*.test.ts", "test/!(systems)/**/*.test.ts"];
const everyFile = findTestFiles(include);
const filesOf = (selection: string, name = "any"): string[] =>
  selectFiles([{ test: { name, include } }], selection).flatMap(({ test }) => test.include);

describe("the quick and the slow run", () => {
  it("have every file exactly once between them", () => {
    expect([...filesOf("quick"), ...filesOf("slow")].sort()).toEqual([...everyFile].sort());
  });

  it("leave other systems to the slow one", () => {
    expect(filesOf("quick", "root:debian-13")).toEqual([]);
    expect(filesOf("slow", "root:debian-13")).toHaveLength(everyFile.size);
  });

  it("leave one fleet to the quick one", () => {
    expect(filesOf("quick").filter((file) => file.includes(".lab."))).toEqual([
      "test/lab/own-files.lab.test.ts",
      "test/lab/stories.lab.test.ts",
    ]);
  });
});

describe("subjects.yaml", () => {
  it("names every capability", () => {
    const capabilities = readdirSync(join(import.meta.dirname, "../../src/capabilities"));
    expect(Object.keys(subjects)).toEqual(expect.arrayContaining(capabilities));
  });

  it("has every file", () => {
    const listed = findTestFiles(["src/capabilities/**", ...Object.values(subjects).flat()]);
    expect([...everyFile.difference(listed)]).toEqual([]);
  });

  it("gives a capability its own tests and its labs", () => {
    const files = filesOf("bridges");
    expect(files).toContain("test/lab/bridges.lab.test.ts");
    expect(files).toContain("src/capabilities/bridges/linux/open-bridge.broker.test.ts");
    expect(files.filter((file) => !file.includes("bridge"))).toEqual([]);
  });
});

it("no pattern is left without a file", () => {
  const patterns = [...slowFiles, ...Object.values(subjects).flat()];
  expect(patterns.filter((pattern) => findTestFiles([pattern]).size === 0)).toEqual([]);
});
