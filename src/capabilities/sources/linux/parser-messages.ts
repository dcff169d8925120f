/** The messages between the leader and its parser process. The leader answers each one that does not end the work. */
import type { SourceError } from "../leader/ports.ts";
import type { TreeCall } from "./manifest-tree.ts";
import type { ParseRequest, SourceItem } from "./source-content.ts";

/** The argument that makes the program run the parser. */
export const parserWord = "parse-source";

export type ParserMessage =
  /** The parser's first message. The leader answers with the `ParserTask`. */
  | { readonly type: "ready" }
  /** A request to read the file tree. The leader answers with the result. */
  | { readonly type: "call"; readonly call: TreeCall }
  | { readonly type: "item"; readonly item: SourceItem }
  | { readonly type: "done" }
  | { readonly type: "refused"; readonly reason: SourceError["reason"]; readonly message: string };

export interface ParserTask extends Omit<ParseRequest, "tree"> {
  readonly treeName: string;
}
