/** The proxy's files: its configuration, which is written and checked beside the one in use, and its certificates. */
import { createHash } from "node:crypto";
import { mkdir, readFile, rename, rm, symlink, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { lifetimes } from "#lib/lifetimes.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { certificateFile, type ProxySettings, renderProxy } from "../board/proxy-config.ts";
import type { ProxyPlan } from "../board/proxy-plan.ts";
import type { ServerSlots } from "../board/server-slots.ts";
import { findConfigurationError, proxyPaths } from "./proxy-process.ts";

const ownCertificateDays = lifetimes.fallbackCertificate.lifeMs / 86_400_000;

export interface ProxyContent {
  readonly plan: ProxyPlan;
  readonly slots: ServerSlots;
  /** The certificate and key of each Secret, in one text. */
  readonly certificates: ReadonlyMap<string, string>;
  readonly settings: Omit<ProxySettings, "directory">;
}

/** A digest of everything whose change needs a reload. Servers are excluded, as long as they fit into the slots. */
export function contentDigest({ plan, slots, certificates, settings }: ProxyContent): string {
  const places = new Map(Array.from(slots, ([pool, servers]) => [pool, servers.map(() => undefined)]));
  const files = renderProxy(plan, places, new Set(certificates.keys()), { ...settings, directory: "" });
  const text = JSON.stringify([Array.from(files), Array.from(certificates).sort()]);
  return createHash("sha256").update(text).digest("hex");
}

/** Rewrites only the configuration file, with the current servers. */
export async function writeServers(directory: string, files: string, content: ProxyContent): Promise<void> {
  const place = join(directory, files);
  const rendered = renderFiles(place, content).get(basename(proxyPaths.config)) ?? "";
  await replaceFile(join(place, basename(proxyPaths.config)), rendered);
}

export interface CheckedFiles {
  /** Why HAProxy refuses the files; undefined if it accepts them. */
  readonly fault: string | undefined;
  /** Why HAProxy refused each certificate, by `<namespace>/<name>` of its Secret. */
  readonly refusedCertificates: ReadonlyMap<string, string>;
}

/**
 * Writes everything into the new directory `files`. Certificates that HAProxy refuses are left out, so that one bad
 * certificate does not block all changes.
 */
export async function writeAndCheckFiles(
  directory: string,
  files: string,
  content: ProxyContent,
): Promise<CheckedFiles> {
  const place = join(directory, files);
  const certificates = new Map(content.certificates);
  const refused = new Map<string, string>();
  for (;;) {
    await rm(place, { recursive: true, force: true });
    await mkdir(place, { recursive: true, mode: 0o700 });
    const texts = new Map(renderFiles(place, { ...content, certificates }));
    for (const [secret, pem] of certificates) texts.set(certificateFile(secret), pem);
    texts.set(certificateFile(undefined), await ensureFallbackCertificate(directory));
    for (const [name, text] of texts) await writeFile(join(place, name), text, { mode: 0o600 });
    const fault = await findConfigurationError(join(place, basename(proxyPaths.config)));
    if (fault === undefined) return { fault, refusedCertificates: refused };
    const culprit = Array.from(certificates.keys()).find((secret) => fault.includes(`/${certificateFile(secret)}`));
    if (culprit === undefined) return { fault, refusedCertificates: refused };
    certificates.delete(culprit);
    refused.set(culprit, fault);
  }
}

/** Points the link `current` to these files. The proxy reads them at its next start or reload. */
export async function activateFiles(directory: string, files: string): Promise<void> {
  const link = join(directory, "current");
  await rm(`${link}.new`, { force: true });
  await symlink(files, `${link}.new`);
  await rename(`${link}.new`, link);
}

function renderFiles(place: string, { plan, slots, certificates, settings }: ProxyContent) {
  return renderProxy(plan, slots, new Set(certificates.keys()), { ...settings, directory: place });
}

async function replaceFile(path: string, text: string): Promise<void> {
  await writeFile(`${path}.new`, text, { mode: 0o600 });
  await rename(`${path}.new`, path);
}

/** The fallback certificate for hosts without one. Browsers show a warning, but can proceed. */
async function ensureFallbackCertificate(directory: string): Promise<string> {
  const path = join(directory, certificateFile(undefined));
  const known = await readFile(path, "utf8").catch(() => undefined);
  if (known !== undefined) return known;
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "-"];
  const subject = ["-subj", "/CN=bramble ingress", "-days", `${ownCertificateDays}`];
  const pem = await runCommand(["openssl", "req", "-x509", ...key, ...subject]);
  await replaceFile(path, pem);
  return pem;
}
