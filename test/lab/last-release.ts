/** The release that runs beside this checkout in one fleet. */
export const lastRelease = { release: "0.9.0", commit: "5379f143" } as const;
