/** Reads the manual's Markdown as GitHub does, and renders it for the site. */
import MarkdownIt, { type Token } from "markdown-it";
import anchor from "markdown-it-anchor";
import { rewriteLink } from "./site-paths.ts";

const markdown = new MarkdownIt().use(anchor, {
  slugify: (heading: string) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(" ", "-"),
  tabIndex: false,
});
// Wide tables and commands scroll by themselves, also by keyboard.
markdown.renderer.rules["table_open"] = () => '<div class="table" tabindex="0"><table>';
markdown.renderer.rules["table_close"] = () => "</table></div>";
markdown.renderer.rules["fence"] = (tokens, index) =>
  `<pre tabindex="0"><code>${escapeHtml(tokens[index]?.content ?? "")}</code></pre>`;

export const { escapeHtml } = markdown.utils;

/** Returns the blocks of a page. Comments are left out, and other HTML stays text. */
export function parseMarkdown(text: string): Token[] {
  return markdown.parse(text.replaceAll(/^<!--.*-->$/gm, ""), {});
}

export function renderMarkdown(page: string, text: string): string {
  const blocks = parseMarkdown(text);
  for (const token of blocks.flatMap(({ children }) => children ?? [])) {
    const link = readLink(token);
    if (link !== undefined) token.attrSet(token.type === "image" ? "src" : "href", rewriteLink(page, link));
  }
  return renderBlocks(blocks);
}

export function renderBlocks(blocks: Token[]): string {
  return markdown.renderer.render(blocks, markdown.options, {});
}

/** The address of a link or a picture; undefined for other tokens. */
export function readLink(token: Token): string | undefined {
  return (token.attrGet("href") ?? token.attrGet("src"))?.toString();
}

/** The text of a block, without its markup. */
export function readText({ children, content }: Token): string {
  return children?.map((child) => (child.type === "softbreak" ? " " : child.content)).join("") ?? content;
}
