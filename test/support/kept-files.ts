/** Writes the kept files of a Compose project by hand, as any user of its namespace may. */

/** The texts of a project's files by their names, with a `compose.yaml`. */
export type ProjectTexts = Readonly<Record<string, string>>;

const encode = (text: string) => Buffer.from(text).toString("base64");

/** Returns the keys of the Secret's `data` for one version of the files. */
export function encodeKeptFiles(texts: ProjectTexts): Record<string, string> {
  const { "compose.yaml": main = "", ...others } = texts;
  const byPath = <T>(files: ProjectTexts, describe: (text: string) => T) =>
    Object.fromEntries(Object.entries(files).map(([name, text]) => [`/project/${name}`, describe(text)]));
  const inputs = {
    request: { paths: ["/project/compose.yaml"] },
    options: { file: "/project/compose.yaml" },
    builds: {},
    variables: {},
    stats: byPath(texts, (text) => ({ type: "file", size: text.length })),
    lists: {},
    contents: byPath(others, encode),
  };
  return { "compose.yaml": encode(main), "inputs.json": encode(JSON.stringify(inputs)) };
}
