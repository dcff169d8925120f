/** Routes the links of a backend's HTML pages through the proxy, as Kubernetes does. */
import type { IncomingMessage } from "node:http";
import { Transform, type TransformCallback } from "node:stream";
import { createBrotliDecompress, createGunzip, createInflate } from "node:zlib";

/** Attributes that hold an address, by element. */
const linksOf: ReadonlyMap<string, readonly string[]> = new Map([
  ["a", ["href"]],
  ["area", ["href"]],
  ["audio", ["src"]],
  ["base", ["href"]],
  ["blockquote", ["cite"]],
  ["body", ["background"]],
  ["button", ["formaction"]],
  ["del", ["cite"]],
  ["embed", ["src"]],
  ["form", ["action"]],
  ["frame", ["longdesc", "src"]],
  ["iframe", ["longdesc", "src"]],
  ["img", ["longdesc", "src", "usemap"]],
  ["input", ["formaction", "src", "usemap"]],
  ["ins", ["cite"]],
  ["link", ["href"]],
  ["object", ["codebase", "data", "usemap"]],
  ["q", ["cite"]],
  ["script", ["src"]],
  ["source", ["src"]],
  ["video", ["poster", "src"]],
]);
/** Elements whose content is text, even if it looks like a tag. */
const textElements = new Set(["script", "style", "textarea", "title"]);
/** The longest tag that is rewritten; anything longer is passed on unchanged. */
const tagLengthMax = 65_536;
const attribute = /(\s)([^\s"'>/=]+)(\s*=\s*)("[^"]*"|'[^']*'|[^\s"'>]+)/g;
const decoders = { gzip: createGunzip, deflate: createInflate, br: createBrotliDecompress };

/** Returns the transforms that rewrite links with `proxied`; undefined if the response is not a whole HTML page. */
export function createLinkRewriters(
  response: IncomingMessage,
  proxied: (link: string) => string,
): readonly Transform[] | undefined {
  const { "content-type": type = "", "content-encoding": encoding = "identity" } = response.headers;
  if (type.split(";")[0]?.trim().toLowerCase() !== "text/html" || response.statusCode === 206) return undefined;
  if (encoding === "identity") return [new PageLinks(proxied)];
  return encoding === "gzip" || encoding === "deflate" || encoding === "br"
    ? [decoders[encoding](), new PageLinks(proxied)]
    : undefined;
}

/** Rewrites links in streamed HTML, buffering only an incomplete tag. */
class PageLinks extends Transform {
  readonly #proxied: (link: string) => string;
  /** The unprocessed input as Latin-1, so that text of any encoding stays unchanged. */
  #rest = "";
  /** The raw-text element, such as `script`, that the parser is inside. */
  #textOf: string | undefined;

  constructor(proxied: (link: string) => string) {
    super();
    this.#proxied = proxied;
  }

  override _transform(chunk: Buffer, _: BufferEncoding, done: TransformCallback): void {
    this.#rest += chunk.toString("latin1");
    let passed = "";
    for (let part = this.#nextPiece(); part !== ""; part = this.#nextPiece()) passed += part;
    done(null, Buffer.from(passed, "latin1"));
  }

  override _flush(done: TransformCallback): void {
    done(null, Buffer.from(this.#rest, "latin1"));
  }

  /** Consumes and returns the next complete piece of HTML, with its links rewritten; empty if more input is needed. */
  #nextPiece(): string {
    if (this.#textOf !== undefined) return this.#takeRawText(`</${this.#textOf}`);
    const start = this.#rest.indexOf("<");
    if (start !== 0) return this.#consumeText(start < 0 ? this.#rest.length : start);
    if (this.#rest.startsWith("<!--")) return this.#consumeText(this.#rest.indexOf("-->") + 1);
    if (this.#rest.length < 4) return "";
    const name = /^<([a-z][a-z\d]*)/i.exec(this.#rest)?.[1]?.toLowerCase();
    if (name === undefined) return this.#consumeText(1);
    const tag = this.#consumeText(tagEnd(this.#rest));
    if (tag !== "" && textElements.has(name)) this.#textOf = name;
    return this.#rewriteTagLinks(tag, linksOf.get(name) ?? []);
  }

  #takeRawText(end: string): string {
    const at = this.#rest.toLowerCase().indexOf(end);
    if (at < 0) return this.#consumeText(Math.max(0, this.#rest.length - end.length));
    this.#textOf = undefined;
    // Also consume the `<` of the closing tag, so that it is not parsed as an opening tag.
    return this.#consumeText(at + 1);
  }

  #consumeText(length: number): string {
    const isTooLong = length === 0 && this.#rest.length > tagLengthMax;
    const taken = this.#rest.slice(0, isTooLong ? 1 : length);
    this.#rest = this.#rest.slice(taken.length);
    return taken;
  }

  #rewriteTagLinks(tag: string, links: readonly string[]): string {
    if (links.length === 0) return tag;
    return tag.replace(attribute, (whole, space: string, name: string, equals: string, value: string) => {
      if (!links.includes(name.toLowerCase())) return whole;
      const quote = /^["']/.exec(value)?.[0] ?? "";
      const link = quote === "" ? value : value.slice(1, -1);
      return `${space}${name}${equals}${quote}${this.#proxied(link)}${quote}`;
    });
  }
}

/** The index after the `>` that closes the tag at the start of `text`; 0 if the tag is incomplete. */
function tagEnd(text: string): number {
  let quote = "";
  let before = "";
  for (let at = 1; at < text.length; at += 1) {
    const char = text.charAt(at);
    if (quote !== "") quote = char === quote ? "" : quote;
    else if (char === ">") return at + 1;
    else if (before === "=" && (char === '"' || char === "'")) quote = char;
    if (!/\s/.test(char)) before = char;
  }
  return 0;
}
