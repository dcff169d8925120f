/** A release's bill of materials in CycloneDX 1.6. It has no date or serial number, so that a commit always gives the same file. */
import packageJson from "../../package.json" with { type: "json" };
import type { Component } from "./components.ts";

export function formatBillOfMaterials(version: string, components: readonly Component[]): string {
  const bramble = `pkg:generic/bramble@${version}`;
  const bill = {
    bomFormat: "CycloneDX",
    specVersion: "1.6",
    version: 1,
    metadata: {
      component: {
        type: "application",
        "bom-ref": bramble,
        name: "bramble",
        version,
        purl: bramble,
        licenses: [{ expression: packageJson.license }],
      },
    },
    components: components.map(({ name, version, purl, licence }) => ({
      type: "library",
      "bom-ref": purl,
      name,
      version,
      purl,
      licenses: [licence === undefined ? { license: { name: "see NOTICES" } } : { expression: licence }],
    })),
    dependencies: [{ ref: bramble, dependsOn: components.map(({ purl }) => purl) }],
  };
  return `${JSON.stringify(bill, undefined, 2)}\n`;
}
