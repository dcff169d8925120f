export const lastRelease = { release: "0.9.0", commit: "5379f143" } as const;

/** The releases that work together with this checkout in one fleet, by their commits. */
export const earlierReleases = [
  { release: "0.3.0", commit: "179ae1f9" },
  { release: "0.5.0", commit: "118da16b" },
  { release: "0.6.0", commit: "82c59c72" },
  { release: "0.7.0", commit: "8dfefc1e" },
  { release: "0.8.0", commit: "b857c232" },
  lastRelease,
] as const;

/** Release 0.3.0 has a rule that Debian 12's nft cannot give to newer kernels. */
export const systemsOfMixedFleets = ["debian-13"];
