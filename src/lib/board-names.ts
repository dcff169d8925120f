export function formatBoardNames(boards: readonly string[], namesMax = 20): string {
  const more = boards.length - namesMax;
  return `${boards.slice(0, namesMax).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
