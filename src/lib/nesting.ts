/** The limit on nested values, which keeps every recursive reader within its stack. */

/** Far deeper than any schema. */
export const nestingMax = 100;

/** The words with which every reader refuses deep nesting. */
export function nestedTooDeep(levelsMax = nestingMax): string {
  return `nested too deep: the limit is ${levelsMax} levels`;
}
