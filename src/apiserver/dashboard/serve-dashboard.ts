/**
 * Serves the dashboard's files without authentication: they hold no data of the fleet, and the page needs a token to
 * read any.
 */
import type { IncomingHttpHeaders } from "node:http";
import { ApiError } from "#api/api-error.ts";
import { apiReply, type HttpReply } from "../http/send-reply.ts";
import type { AssetEncoding, DashboardAssets } from "./dashboard-assets.ts";

const dashboardPath = "/dashboard";
const fleetPath = `${dashboardPath}/fleet.json`;
const yearSeconds = 365 * 24 * 60 * 60;

export interface Dashboard {
  readonly assets: DashboardAssets;
  /** Facts that a page needs before sign-in. */
  readonly facts: {
    readonly fleet: string;
    readonly version: string;
    /** The SHA-256 fingerprint of the fleet's CA in hex, which joining boards verify. */
    readonly caSha256: string;
    /** Set in `bramble demo`. */
    readonly isDemo?: boolean;
  };
}

export function isDashboardPath(path: string): boolean {
  return path === dashboardPath || path.startsWith(`${dashboardPath}/`);
}

/** Whether a person at a browser asks for `/`, rather than a client of the API. */
export function wantsPage(path: string, { accept, authorization }: IncomingHttpHeaders): boolean {
  return path === "/" && authorization === undefined && accept?.startsWith("text/html") === true;
}

export function redirectToDashboard(): HttpReply {
  const headers = { ...pageHeaders, location: `${dashboardPath}/` };
  return { status: 307, contentType: "text/plain; charset=utf-8", body: new Uint8Array(), headers };
}

/** Serves one file of the dashboard. Throws `ApiError` (404) if there is no such file. */
export async function dashboardReply(
  path: string,
  headers: IncomingHttpHeaders,
  { assets, facts }: Dashboard,
): Promise<HttpReply> {
  if (path === fleetPath) return { ...apiReply(200, facts), headers: { ...pageHeaders, "cache-control": "no-store" } };
  const asset = assets.find(path === dashboardPath ? "index.html" : path.slice(dashboardPath.length + 1));
  if (asset === undefined) throw ApiError.noSuchPath();
  const { contentType, hash, isImmutable } = asset;
  const etag = `"${hash}"`;
  const own = {
    ...pageHeaders,
    etag,
    vary: "accept-encoding",
    "cache-control": isImmutable ? `public, max-age=${yearSeconds}, immutable` : "no-cache",
  };
  if (headers["if-none-match"]?.split(",").some((tag) => tag.trim() === etag)) {
    return { status: 304, contentType, body: new Uint8Array(), headers: own };
  }
  const encoding = bestEncoding(headers["accept-encoding"]?.toString() ?? "");
  const body = await assets.read(asset, encoding);
  return {
    status: 200,
    contentType,
    body,
    headers: { ...own, ...(encoding !== "identity" && { "content-encoding": encoding }) },
  };
}

function bestEncoding(accepted: string): AssetEncoding {
  const offers = accepted.split(",").map((offer) => offer.trim().toLowerCase());
  const isOffered = (encoding: string) =>
    offers.some((offer) => offer.split(";")[0]?.trim() === encoding && !/;\s*q=0(\.0*)?$/.test(offer));
  return isOffered("br") ? "br" : isOffered("gzip") ? "gzip" : "identity";
}

const directives = {
  "default-src": "'none'",
  "script-src": "'self'",
  // The terminal uses adopted style sheets, so inline styles need not be allowed.
  "style-src": "'self'",
  "img-src": "'self' data:",
  "connect-src": "'self'",
  "base-uri": "'none'",
  "form-action": "'none'",
  "frame-ancestors": "'none'",
  // Trusted Types keep strings from becoming markup or code by mistake.
  "require-trusted-types-for": "'script'",
  "trusted-types": "'none'",
};

const pageHeaders: Readonly<Record<string, string>> = {
  "content-security-policy": Object.entries(directives)
    .map(([name, sources]) => `${name} ${sources}`)
    .join("; "),
  "x-content-type-options": "nosniff",
  "x-frame-options": "DENY",
  "referrer-policy": "no-referrer",
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  "permissions-policy": "camera=(), geolocation=(), microphone=(), payment=(), usb=()",
};
