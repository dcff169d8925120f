import { readFileSync } from "node:fs";
import { parseAllDocuments } from "yaml";

/** Returns the objects that the form of release 0.7.0 made for an application, as they are stored. The workload is the last. */
export function readFormObjects(name: string) {
  const text = readFileSync(new URL("../fixtures/earlier-form.yaml", import.meta.url), "utf8");
  return parseAllDocuments(text)
    .map((document) => document.toJS())
    .filter(({ metadata }) => metadata.name === name)
    .map(({ stringData, ...object }) => {
      const entries = Object.entries<string>(stringData ?? {}).map(([key, value]) => [key, btoa(value)]);
      return stringData === undefined ? object : { ...object, data: Object.fromEntries(entries) };
    });
}
