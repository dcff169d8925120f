import { join } from "node:path";
import { expect, it } from "vitest";
import { formatBillOfMaterials } from "./bill-of-materials.ts";
import { formatNotices, listComponents } from "./components.ts";

const inputs = ["src/daemon/main.ts", "node_modules/@peculiar/x509/build/a.js", "node_modules/@peculiar/x509/b.js"];
const components = listComponents(inputs, { version: "24.0.0", licence: join(import.meta.dirname, "../../LICENSE") });

it("the bill has Node, each bundled package once, and the libraries within LevelDB's native part", () => {
  const bill = JSON.parse(formatBillOfMaterials("1.2.3", components));
  expect(bill).toMatchObject({ bomFormat: "CycloneDX", metadata: { component: { version: "1.2.3" } } });
  expect(bill.components).toMatchObject([
    { purl: "pkg:generic/node@24.0.0" },
    { purl: expect.stringMatching(/^pkg:npm\/%40peculiar\/x509@\d/), licenses: [{ expression: "MIT" }] },
    { purl: expect.stringMatching(/^pkg:npm\/classic-level@\d/) },
    { purl: expect.stringMatching(/^pkg:github\/google\/leveldb@\d+\.\d+$/) },
    { purl: expect.stringMatching(/^pkg:github\/google\/snappy@\d+\.\d+\.\d+$/) },
  ]);
});

it("the notices have the licence texts of the native libraries", () => {
  expect(formatNotices(components)).toMatch(/\nleveldb .*The LevelDB Authors.*\nsnappy .*Google Inc/s);
});
