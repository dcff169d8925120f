/** Finds the pages and files of the site, by following the links from the manual's first page. */
import { readFileSync, statSync } from "node:fs";
import type { Token } from "markdown-it";
import { parseMarkdown, readLink, readText } from "./markdown.ts";
import { firstPage, resolveLink } from "./site-paths.ts";

/** A heading, and all blocks up to the next one. */
export interface Section {
  readonly level: number;
  readonly heading: string;
  readonly anchor: string;
  readonly blocks: Token[];
}

export interface Page {
  /** In the repository, such as `docs/guides/podman.md`. */
  readonly path: string;
  readonly title: string;
  readonly text: string;
  readonly sections: readonly Section[];
}

export interface Contents {
  readonly pages: ReadonlyMap<string, Page>;
  /** The pictures and samples that the pages link to. */
  readonly files: readonly string[];
}

/** Throws if a link names no file. */
export function readPages(): Contents {
  const pages = new Map<string, Page>();
  // The loop also visits the paths that it adds.
  const paths = new Set([firstPage]);
  for (const path of paths) {
    if (!path.endsWith(".md")) continue;
    const page = readPage(path);
    pages.set(path, page);
    for (const target of listTargets(page)) {
      if (!statSync(target, { throwIfNoEntry: false })?.isFile())
        throw new Error(`${path} links to ${target}, which is not a file: correct the link`);
      paths.add(target);
    }
  }
  return { pages, files: [...paths].filter((path) => !pages.has(path)) };
}

function readPage(path: string): Page {
  const text = readFileSync(path, "utf8");
  const blocks = parseMarkdown(text);
  const sections: Section[] = [];
  for (const [index, block] of blocks.entries()) {
    const opening = blocks[index - 1];
    if (opening?.type === "heading_open") {
      const level = Number(opening.tag.slice(1));
      sections.push({ level, heading: readText(block), anchor: String(opening.attrGet("id") ?? ""), blocks: [] });
    } else sections.at(-1)?.blocks.push(block);
  }
  return { path, title: sections[0]?.heading ?? path, text, sections };
}

function listTargets({ path, sections }: Page): readonly string[] {
  return sections
    .flatMap(({ blocks }) => blocks.flatMap(({ children }) => children ?? []))
    .flatMap((token) => readLink(token) ?? [])
    .flatMap((link) => resolveLink(path, link) ?? []);
}
