/** Keeps the documents connected: links and named source files exist, and the index lists every page. */
import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join, normalize } from "node:path";
import { expect, it } from "vitest";

const root = join(import.meta.dirname, "../..");
const pages = globSync(["*.md", "{config,docs,firmware-images,scripts,test}/**/*.md"], { cwd: root });

const withoutCode = (page: string) => readFileSync(join(root, page), "utf8").replaceAll(/^( *)```.*?^\1```/gms, "");

/** The links of a page to other files and headings of the repository. */
const linksOf = (page: string) =>
  [...withoutCode(page).matchAll(/\]\(([^)\s]+)\)/g)]
    .map(([, link = ""]) => link)
    .filter((link) => !/^[a-z]+:/.test(link))
    .map((link) => {
      const [path = "", heading] = link.split("#");
      return { link, path: path === "" ? page : normalize(join(dirname(page), path)), heading };
    });

/** The anchors of a page's headings, as GitHub makes them. */
const anchorsOf = (page: string) =>
  [...withoutCode(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) =>
    heading
      .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, "$1")
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(" ", "-"),
  );

it.each(pages)("the links of %s lead somewhere", (page) => {
  const broken = linksOf(page).filter(
    ({ path, heading }) =>
      !existsSync(join(root, path)) ||
      (heading !== undefined && path.endsWith(".md") && !anchorsOf(path).includes(heading)),
  );
  expect(broken.map(({ link }) => link)).toEqual([]);
});

it("docs/README.md lists every page of docs/", () => {
  const listed = new Set(linksOf("docs/README.md").map(({ path }) => path));
  const missing = pages.filter((page) => page.startsWith("docs/") && page !== "docs/README.md" && !listed.has(page));
  expect(missing).toEqual([]);
});

const sources = globSync("{scripts,src,test}/**/*.{ts,tsx}", { cwd: root });

/** Names of source files in backquotes, `run-cli.ts` or `raft/step.ts`, that no source file has. */
const unknownFiles = (text: string) =>
  [...text.matchAll(/`(\w[\w./-]*\.tsx?)`/g)]
    .map(([, name = ""]) => name)
    .filter((name) => !sources.some((path) => `/${path}`.endsWith(`/${name}`)));

it("the source files that documents name exist", () => {
  expect(pages.flatMap((page) => unknownFiles(withoutCode(page)).map((name) => `${page}: ${name}`))).toEqual([]);
});

it("the source files that comments name exist", () => {
  const commentsOf = (path: string) => readFileSync(join(root, path), "utf8").match(/^\s*(\/\/|\/?\*).*$/gm) ?? [];
  const unknown = sources.flatMap((path) =>
    unknownFiles(commentsOf(path).join("\n")).map((name) => `${path}: ${name}`),
  );
  expect(unknown).toEqual([]);
});
