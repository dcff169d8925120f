/** The limit on nested values, which keeps every recursive reader within its stack. */

/** The maximum nesting depth of parsed input. It is far deeper than any schema. */
export const nestingMax = 100;

/** Returns the error message for input that is nested too deeply. */
export function tooDeepMessage(levelsMax = nestingMax): string {
  return `nested too deep: the limit is ${levelsMax} levels`;
}
