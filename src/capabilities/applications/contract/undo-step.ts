import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";

/** One way to take a change back. */
export interface UndoStep {
  /** What will change, such as `web: image web:2 -> web:1`. No line has a variable's value. */
  readonly changes: readonly string[];
  readonly warnings: readonly string[];
  /** What the namespace's users would gain from this person's rights or keys. If it is not empty, ask before `run`. */
  readonly borrowed: readonly string[];
  /** The objects that will be written, as they will be. */
  readonly restored: readonly PlainObject[];
  /** The revision of a Project to which it returns, such as `revision 2 (a1b2c3d Add the till)`. */
  readonly goal?: string | undefined;
  /** Throws `UsageError` if the application was changed since the plan was made. */
  readonly run: () => Promise<void>;
}
