/** The search for boards by text, in the dashboard and in `bramble boards list --search`. Pure. */
import { matchesRequirements } from "#api/selectors/label-selector.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import { describeConnection } from "./board-connection.ts";
import { findSite, type ListedBoard, listMarks, listOwnLabels } from "./board-list.ts";

/**
 * A board must match every word. A word with `=` is a label selector and matches exactly, so that `shop=1` does not tick
 * the boards of shop 10. `site` stands for the label of sites. Any other word may be a filter such as `offline`, or part
 * of a name, site, label, version, model, address or link.
 */
export function createBoardSearch(text: string): (board: ListedBoard) => boolean {
  const tests = (text.match(/\S+/g) ?? []).map((word) => {
    if (!word.includes("=")) {
      const wanted = word.toLowerCase();
      return (board: ListedBoard) =>
        joinWords(board).includes(wanted) || listMarks(board).some((mark) => mark === wanted);
    }
    const selector = parseLabelSelector(word);
    return ({ status }: ListedBoard) =>
      selector.ok && matchesRequirements(selector.requirements, { site: status?.site ?? "", ...status?.labels });
  });
  return (board) => tests.every((matches) => matches(board));
}

function joinWords(board: ListedBoard): string {
  const { node, status, metrics, versions } = board;
  const names = versions.map(({ name }) => name);
  const link = metrics?.connection && describeConnection(metrics.connection);
  return [node, findSite(board), status?.model, status?.address, link, ...listOwnLabels(board), ...names]
    .join(" ")
    .toLowerCase();
}
