/**
 * Loads `@peculiar/x509` on demand, to sign certificates and requests. It takes 12 MB of memory, and a running board
 * only verifies certificates, which Node can do itself.
 */
export async function loadX509() {
  // The package's dependency injection reads decorator metadata through this polyfill, which must be there first.
  await import("reflect-metadata");
  return import("./x509-package.ts");
}

export type X509 = Awaited<ReturnType<typeof loadX509>>;

export const keyAlgorithm = { name: "ECDSA", namedCurve: "P-256" } as const;
export const signingAlgorithm = { name: "ECDSA", hash: "SHA-256" } as const;
