/**
 * The oldest package under whose starter and units this code runs. A fleet's upgrade replaces neither, so raise this when the
 * program begins to depend on a change in them, such as a new capability. Boards with an older package then refuse the release.
 */
export const packageMin = "0.6.0";
