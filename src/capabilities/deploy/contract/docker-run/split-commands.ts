/** Splits pasted shell text into commands and their words. It expands nothing, and marks what a shell would read otherwise. */
import { UsageError } from "#lib/errors.ts";
import { type Doubt, findDoubtsInText, type Word } from "./doubts.ts";

export interface ShellCommand {
  readonly words: readonly Word[];
  /** The sign that ends the command, such as `&&` or a line break. Empty at the end of the text. */
  readonly end: string;
  readonly lastLine: number;
  readonly hasRedirection: boolean;
}

/** A line that goes on: for sh, PowerShell or cmd. Pages double the sign, and put spaces, comments and empty lines after it. */
const continuation = /(?:\\\\?|[`^])(?:[ \t]+(?:#.*)?)?(?:\n(?:[ \t]*#.*\n)*(?:(?:[ \t]*\n)+(?=[ \t]+\S|-))?|$)/y;
/** Directly after a word. At the end of the text, such a sign belongs to the word. */
const attachedContinuation = /(?=(?:\\\\?|[`^])[ \t]*\n\s*\S|\\[ \t]*\n)/y;
/** What is left of a continuation whose line break was lost. */
const loneContinuation = /(?:\\\\?|[`^])(?=\s)/y;
const comment = /#.*|`#[^`\n]*`/y;
const substitution =
  /\$\((?:[^()\n]|\([^()\n]*\))*\)|`[^`\n]*`|\$\{[^{}\n]*\}|\$env:\w+|\$[a-z_]\w*|\$[\d$@*#?!(-]|%(?:cd|(?![\da-f]{2})[a-z_]\w{2,})%/iy;
/** What a shell replaces only outside of quotes: bash's `$'…'`, and the home folder. */
const bareSubstitution = /\$'(?:[^'\\]|\\.)*'|(?<=^|[\s=:])~(?=[/\s:]|$)/y;
/** A placeholder is one word, although it has spaces. */
const placeholder =
  /<[^\s<>](?:[^<>\n]*[^\s<>])?>|<[^<>\n]+>(?=[:/])|(?<=[=:/])<[^<>\n]+>|\{\{[^{}\n]*\}\}|\[[a-z][\w -]*\]/iy;
const curlyQuoted = /(?<=^|[\s=:])(?:[“”„″][^“”„″"\n]*[“”″"]|[‘’‚][^\n]*?[‘’'](?![a-z]))/iy;
const redirection = /(?:\d?>>?&?|&>>?|<{1,3})[ \t]*[^\s;|&]*/y;
const separator = /&&|\|\||[;|&\n]/y;
/** Within an option's value, as in a URL or a connection string, the author hardly means the end of the command. */
const signInValue = /[;&|](?![\s&|]|$)/y;

/** Throws `UsageError` for a quote that is not closed. */
export function splitCommands(text: string): readonly ShellCommand[] {
  const scanner = new Scanner(text);
  const commands: ShellCommand[] = [];
  while (!scanner.isAtEnd) commands.push(scanner.readCommand());
  return commands.filter(({ words }) => words.length > 0);
}

class Scanner {
  readonly #text: string;
  #index = 0;
  #line = 1;
  /** Those of the word that is being read. */
  #doubts: Doubt[] = [];

  constructor(text: string) {
    this.#text = text;
  }

  get isAtEnd(): boolean {
    return this.#index >= this.#text.length;
  }

  readCommand(): ShellCommand {
    const words: Word[] = [];
    let hasRedirection = false;
    while (!this.isAtEnd) {
      if (this.#take(/[ \t]+/y) ?? this.#take(comment) ?? this.#take(continuation) ?? this.#take(loneContinuation))
        continue;
      if (!this.#sees(placeholder) && this.#take(redirection)) {
        hasRedirection = true;
        continue;
      }
      const lastLine = this.#line;
      const end = this.#take(separator);
      if (end !== undefined) return { words, end, lastLine, hasRedirection };
      const isOption = /^-/.test(words.at(-1)?.text ?? "") || this.#sees(/-/y);
      words.push(this.#readWord(isOption));
    }
    return { words, end: "", lastLine: this.#line, hasRedirection };
  }

  #readWord(isOption: boolean): Word {
    this.#doubts = [];
    let text = "";
    while (!this.isAtEnd && !this.#sees(/\s/y) && !this.#sees(attachedContinuation)) {
      const sign = isOption && text.includes("=") ? this.#takeDoubtful(signInValue, "sign") : undefined;
      if (sign === undefined && this.#sees(separator)) break;
      text += sign ?? this.#readQuoted() ?? this.#readBare();
    }
    if (this.#sees(/\\\n[^\s#-]/y)) this.#doubts.push({ kind: "brokenWord", written: text });
    // `${NAME}` is no placeholder.
    const outside = this.#doubts.reduce(
      (rest, { kind, written }) => (kind === "variable" ? rest.replace(written, "$") : rest),
      text,
    );
    return { text, doubts: [...this.#doubts, ...findDoubtsInText(outside)] };
  }

  /** Returns undefined unless a quote begins here. */
  #readQuoted(): string | undefined {
    const curly = this.#takeDoubtful(curlyQuoted, "curlyQuotes");
    if (curly !== undefined) return curly.slice(1, -1);
    const quote = this.#take(/["']/y);
    if (quote === undefined) return undefined;
    let text = "";
    while (this.#take(quote === '"' ? /"/y : /'/y) === undefined) {
      if (this.isAtEnd) {
        const remedy = /[“”‘’]/.test(text) ? `Replace the curly quote after it by ${quote}.` : "Paste all of it.";
        throw new UsageError(`The line has a ${quote} that is not closed. ${remedy}`);
      }
      text += quote === "'" ? this.#take(/[^']+/y) : this.#readInDoubleQuotes();
    }
    return text;
  }

  #readInDoubleQuotes(): string {
    const escaped = this.#take(/\\["\\$`\n]/y)?.replace(/^\\\n?/, "");
    return escaped ?? this.#takeDoubtful(substitution, "variable") ?? this.#take(/./sy) ?? "";
  }

  #readBare(): string {
    return (
      this.#takeDoubtful(bareSubstitution, "variable") ??
      this.#takeDoubtful(substitution, "variable") ??
      this.#take(placeholder) ??
      this.#takeDoubtful(/[<>]/y, "sign") ??
      // Before a letter, a backslash is part of a Windows path.
      this.#takeDoubtful(/\\(?=\w)/y, "backslash") ??
      this.#take(/\\./y)?.slice(1) ??
      this.#take(/./sy) ??
      ""
    );
  }

  #sees(pattern: RegExp): boolean {
    pattern.lastIndex = this.#index;
    return pattern.test(this.#text);
  }

  #take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#index;
    const [found] = pattern.exec(this.#text) ?? [];
    if (found === undefined) return undefined;
    this.#index += found.length;
    this.#line += found.split("\n").length - 1;
    return found;
  }

  #takeDoubtful(pattern: RegExp, kind: Doubt["kind"]): string | undefined {
    const written = this.#take(pattern);
    if (written !== undefined) this.#doubts.push({ kind, written });
    return written;
  }
}
