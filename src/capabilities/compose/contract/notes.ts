/** Messages about a Compose file, each with its file and line. */
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";

/** Where the parts of a text come from, apart from the Compose file's plain text. */
export interface Secrecy {
  /** Whether a part comes from an env file, the shell, an encrypted file or a Secret. No message may quote the text. */
  readonly isSecret?: boolean | undefined;
  /** Whether a part comes from an encrypted file or a Secret. */
  readonly isEncrypted?: boolean | undefined;
  /** The names of the encrypted variables in the text. Undefined for a text that is encrypted as a whole. */
  readonly encryptedNames?: readonly string[] | undefined;
}

export interface Place extends Secrecy {
  /** The file's path as shown to the user. */
  readonly file: string;
  readonly line: number;
  /** The Compose file's text of a value that has secret variables, before they were replaced. */
  readonly written?: string | undefined;
}

/** A setting that has no effect, or a different effect than with Docker Compose. */
export interface Note extends Place {
  readonly text: string;
  /** Whether the note is only advice, about something that is the same with Docker Compose. */
  readonly isAdvice?: boolean;
}

export function formatNote({ file, line, text }: Note): string {
  return toOneLine(`${file}:${line}: ${text}`, 1_000);
}

/** Thrown when a project cannot be converted. */
export class ComposeError extends UsageError {
  readonly note: Note;

  constructor(at: Place, text: string) {
    super(formatNote({ ...at, text }));
    this.note = { ...at, text };
  }
}

export class MissingFileError extends ComposeError {
  readonly file: string;

  constructor(at: Place, file: string) {
    super(at, `${file} does not exist: create it, or correct the path`);
    this.file = file;
  }
}

/** Another object or project has the name of one of the project's objects. */
export class NameTakenError extends ComposeError {}

export class Notes {
  readonly #notes = new Map<string, Note>();

  add(at: Place, text: string, kind: Pick<Note, "isAdvice"> = {}): void {
    const note = { file: at.file, line: at.line, text, ...kind };
    this.#notes.set(formatNote(note), note);
  }

  /** The notes without duplicates, sorted by file and line. */
  sorted(): readonly Note[] {
    return [...this.#notes.values()].sort((one, other) => one.file.localeCompare(other.file) || one.line - other.line);
  }
}
