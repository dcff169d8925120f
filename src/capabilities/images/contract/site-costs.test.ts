import { expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { estimateSiteCosts } from "./estimate-site-costs.ts";
import { addImageCost, formatSiteCosts, type ImageCost, imageCostsReport, sumReportedCosts } from "./image-costs.ts";

const digest = (digit: number) => `sha256:${`${digit}`.repeat(64)}`;

function board(name: string, site: string, { builds = [] as number[], annotations = {} } = {}) {
  const images = builds.map((digit) => ({ names: [`shop@${digest(digit)}`], sizeBytes: 1 }));
  return nodeResource.schema.parse({
    apiVersion: "v1",
    kind: "Node",
    metadata: { name, labels: { "bramble.io/site": site }, annotations },
    status: { images, nodeInfo: { architecture: "arm64" } },
  });
}

it("a load's estimate follows from what each site has, and groups like sites", () => {
  const layer = (digit: number, size: number) => ({ diffID: digest(digit), digest: digest(digit), size });
  const build = (digit: number) => ({
    image: `docker.io/library/shop:${digit}`,
    digest: digest(digit),
    platforms: [{ architecture: "arm64", layers: [layer(0, 30e6), layer(digit, 99e6)] }],
  });
  const nodes = [
    board("hub", "office"),
    ...Array.from({ length: 8 }, (_, at) => board(`till-${at}`, `shop-${at}`, { builds: [2] })),
    board("new", "kiosk"),
    board("late", "barn", { builds: [1] }),
  ];
  const differenceBytes = new Map([[digest(3), 140_000]]);
  const costs = estimateSiteCosts(nodes, {
    build: { ...build(3), receivedBy: "hub" },
    former: build(2),
    differenceBytes,
  });
  expect(formatSiteCosts(costs).split("\n")).toEqual([
    "  barn: 129 MB (at most: an older build is there)",
    "  kiosk: 129 MB (no earlier build is there)",
    "  shop-0, shop-1, shop-2, shop-3, shop-4 and 3 more: 140 kB instead of 99 MB",
    "",
  ]);
});

it("a site's cost is the sum of its boards' attempts at these builds", () => {
  const cost = (digit: number, bytes: number, savedBytes = 0) => ({ build: `${digit}`.repeat(12), bytes, savedBytes });
  const reporting = (...costs: ReturnType<typeof cost>[]) => ({
    annotations: imageCostsReport.entry(costs.reduce<ImageCost[]>((sums, each) => addImageCost(sums, each, 0), [])),
  });
  const nodes = [
    board("a", "barn", reporting(cost(1, 99e6), cost(2, 40_000), cost(2, 100_000, 98e6))),
    board("b", "barn", reporting(cost(2, 10_000))),
    board("c", "mill", reporting(cost(2, 99e6))),
    board("d", "shed", { annotations: { [imageCostsReport.key]: "{" } }),
  ];
  expect(formatSiteCosts(sumReportedCosts(nodes, [digest(2)]))).toBe(
    "  mill: 99 MB\n  barn: 150 kB instead of 98.2 MB\n",
  );
});

it("a difference costs its whole size, though a power cut has kept its first part from being reported", () => {
  const rest = { build: "1", bytes: 2e6, savedBytes: 5e6 };
  expect(addImageCost([], rest, 3e6)).toEqual([{ ...rest, bytes: 3e6 }]);
});
