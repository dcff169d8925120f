/**
 * Finds values that lack their quotes, so that YAML takes a part of them for a tag, an anchor or a comment, as in
 * `password: !Summer24`. No message shows the value.
 */
import { isMap, isPair, isScalar, isSeq, Scalar, visit } from "yaml";
import { UnreadableTextError } from "#lib/text-of-bytes.ts";
import { findTightComment, isPasswordName } from "#lib/typed-password.ts";
import type { YamlDocument } from "./yaml-document.ts";

export interface UnquotedValue {
  readonly line: number;
  /** The value's key; undefined in a list. */
  readonly key: string | undefined;
  readonly message: string;
  /** Nobody means a `certain` case. The others may be meant, and `possible` ones often are. */
  readonly mistake: "certain" | "likely" | "possible";
}

/** What a value's keys say about it. */
interface Position {
  readonly key: Scalar | undefined;
  readonly isPassword: boolean;
  /** Whether any text may stand here, as in a variable or an argument. */
  readonly isFreeText: boolean;
}

const standardTag = /^tag:yaml\.org,2002:(str|int|float|bool|null|binary|timestamp|merge|map|seq)$/;
const freeTextMaps = ["stringData", "data", "environment", "env", "args"];

/** `ownTags` are those that the file's format defines. */
export function findUnquotedValues(document: YamlDocument, ownTags: readonly string[] = []): UnquotedValue[] {
  const used = new Set<unknown>(document.targets.values());
  const found: UnquotedValue[] = [];
  visit(document.parsed, {
    Scalar(role, node, parents) {
      if (role === "key" || node.type !== Scalar.PLAIN || ownTags.includes(node.tag ?? "")) return;
      const position = findPosition(node, parents);
      const problem =
        checkTag(node, position) ??
        (used.has(node) ? undefined : checkUnusedAnchor(node, position)) ??
        checkComment(node, position, document.text);
      if (problem !== undefined) found.push({ line: document.lineOf(node), key: position.key?.source, ...problem });
    },
  });
  return found;
}

/** Throws `UnreadableTextError` for the first certain mistake, and returns the others, which deserve a warning. */
export function refuseUnquotedValues(document: YamlDocument, ownTags?: readonly string[]): UnquotedValue[] {
  const found = findUnquotedValues(document, ownTags);
  const certain = found.find(({ mistake }) => mistake === "certain");
  if (certain !== undefined) throw new UnreadableTextError(certain.message, certain.line);
  return found;
}

function findPosition({ source = "" }: Scalar, parents: readonly unknown[]): Position {
  const [parent, map, outer] = parents.slice(-3).toReversed();
  if (!isPair(parent)) {
    const [, variable = ""] = /^([\w.-]+)=/.exec(source) ?? [];
    return { key: undefined, isPassword: isPasswordName(variable), isFreeText: isSeq(parent) };
  }
  const key = isScalar(parent.key) ? parent.key : undefined;
  const isVariable = key?.source === "value" && isMap(map);
  const name = String(isVariable ? map.get("name") : key?.source);
  const section = isPair(outer) && isScalar(outer.key) ? (outer.key.source ?? "") : "";
  // Compose files keep their anchors under `x-` keys.
  const isPassword = section === "stringData" || (isPasswordName(name) && !name.startsWith("x-"));
  return { key, isPassword, isFreeText: isPassword || isVariable || freeTextMaps.includes(section) };
}

type Problem = Omit<UnquotedValue, "line" | "key"> | undefined;

function checkTag({ tag, source }: Scalar, { isFreeText }: Position): Problem {
  if (tag === undefined || standardTag.test(tag)) return undefined;
  // A lone `!` before a value is YAML's way to say that it is text.
  const isCertain = source === "" || (isFreeText && tag !== "!");
  const message = "YAML drops the first word of a value that begins with !: put it in quotes";
  return { message, mistake: isCertain ? "certain" : "possible" };
}

function checkUnusedAnchor({ anchor, source }: Scalar, { isPassword, isFreeText }: Position): Problem {
  if (anchor === undefined || !(source === "" ? isFreeText : isPassword)) return undefined;
  const message = "YAML drops the first word of a value that begins with &: put it in quotes";
  return { message, mistake: source === "" ? "certain" : "likely" };
}

function checkComment({ source, range }: Scalar, { key, isPassword, isFreeText }: Position, text: string): Problem {
  const isEmpty = source === "";
  if (!(isEmpty ? isFreeText : isPassword)) return undefined;
  const rest = isEmpty && key?.range ? text.slice(key.range[1]).replace(/^ *: +/, " ") : text.slice(range?.[1]);
  const comment = findTightComment(rest);
  if (comment === undefined) return undefined;
  return {
    message: "YAML drops this value from # on: put it in quotes, or put a space after the # of a comment",
    mistake: isEmpty || !/^\p{L}+ /u.test(comment) ? "likely" : "possible",
  };
}
