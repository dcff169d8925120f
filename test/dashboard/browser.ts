/** A real Chromium, and pages in it that note whatever goes wrong in them. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type BrowserContext, chromium, type Page } from "playwright-core";

/** The whole browser needs much more processor time for the same pages. */
const program = process.env["BRAMBLE_CHROMIUM"] || "/usr/bin/chromium-headless-shell";
const flags = [
  ...["--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking"],
  ...["--disable-component-update", "--disable-sync", "--disable-dev-shm-usage"],
];

/** Runs in the page. */
const noteViolations = `
  globalThis.__violations = [];
  document.addEventListener("securitypolicyviolation", ({ violatedDirective, blockedURI }) => {
    globalThis.__violations.push(violatedDirective + " " + blockedURI);
  });
`;

export interface PageOptions {
  readonly width?: number;
  readonly height?: number;
  readonly isDark?: boolean;
  /** Addresses by the name that resolves to each, in place of DNS. */
  readonly hosts?: Readonly<Record<string, string>>;
  /** The path of one in which the browser runs. */
  readonly networkNamespace?: string;
}

export class Browser implements AsyncDisposable {
  readonly #context: BrowserContext;
  readonly #profile: string;

  private constructor(context: BrowserContext, profile: string) {
    this.#context = context;
    this.#profile = profile;
  }

  static async open(options: PageOptions = {}): Promise<Browser> {
    const { width = 1280, height = 860, isDark = false, hosts = {}, networkNamespace } = options;
    const rules = Object.entries(hosts).map(([name, address]) => `MAP ${name} ${address}`);
    const profile = await mkdtemp(join(tmpdir(), "bramble-chromium-"));
    const context = await chromium.launchPersistentContext(profile, {
      executablePath: networkNamespace === undefined ? program : await programIn(networkNamespace, profile),
      args: rules.length === 0 ? flags : [...flags, `--host-resolver-rules=${rules.join(",")}`],
      headless: true,
      // The fleet's CA is nobody's but its own.
      ignoreHTTPSErrors: true,
      viewport: { width, height },
      colorScheme: isDark ? "dark" : "light",
      locale: "en-GB",
    });
    return new Browser(context, profile);
  }

  async page(): Promise<WatchedPage> {
    const page = await this.#context.newPage();
    page.setDefaultTimeout(30_000);
    const complaints: string[] = [];
    page.on("pageerror", (error) => complaints.push(String(error)));
    page.on("console", (message) => {
      if (/content security|trusted/i.test(message.text())) complaints.push(message.text());
    });
    await page.addInitScript({ content: noteViolations });
    return { page, complaints };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#context.close();
    await rm(this.#profile, { recursive: true, force: true });
  }
}

/** Playwright starts one file, and talks to it through pipes. */
async function programIn(networkNamespace: string, directory: string): Promise<string> {
  const script = join(directory, "start");
  const line = `exec nsenter --net='${networkNamespace}' '${program}' --no-proxy-server "$@"`;
  await writeFile(script, `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  return script;
}

export interface WatchedPage {
  readonly page: Page;
  /** Errors that nobody caught, and what the page's policy has refused, in words. */
  readonly complaints: string[];
}

/** What the page's policy has refused since it was loaded. */
export function violations(page: Page): Promise<readonly string[]> {
  return page.evaluate("globalThis.__violations");
}

export async function signIn(page: Page, url: string, token: string): Promise<void> {
  await page.goto(url);
  await page.getByLabel("Token").fill(token);
  await page.getByRole("button", { name: "Sign in" }).click();
}
