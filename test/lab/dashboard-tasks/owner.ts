/** The owner of a lab, who is signed in to its dashboard and whose clicks are counted. */
import type { Page } from "playwright-core";
import { expect } from "vitest";
import { type Browser, signIn, violations, type WatchedPage } from "#test/dashboard/browser.ts";
import type { Lab } from "../lab.ts";
import { brambleProgram, runOn } from "../lab-board.ts";
import { boardPaths } from "../lab-names.ts";
import { boardNamed } from "../lab-record.ts";

const clicksMax = 6;

/** Runs in the page. A choice from a list counts as a click, too. */
const countClicks = `
  const count = () => sessionStorage.setItem("clicks", Number(sessionStorage.getItem("clicks")) + 1);
  addEventListener("pointerdown", count, true);
  addEventListener("change", ({ target }) => target instanceof HTMLSelectElement && count(), true);
`;

export class Owner {
  readonly lab: Lab;
  readonly page: Page;
  /** The address of the dashboard. */
  readonly url: string;
  readonly #complaints: readonly string[];

  private constructor(lab: Lab, { page, complaints }: WatchedPage, url: string) {
    this.lab = lab;
    this.page = page;
    this.url = url;
    this.#complaints = complaints;
  }

  static async signIn(lab: Lab, browser: Browser): Promise<Owner> {
    const { url, token } = await askForSignIn(lab);
    const watched = await browser.page();
    // The lab shares its processor with other tests.
    watched.page.setDefaultTimeout(60_000);
    await watched.page.addInitScript({ content: countClicks });
    await signIn(watched.page, url, token);
    return new Owner(lab, watched, url);
  }

  /** Does one task, beginning on the first page. Fails if it takes more than six clicks, or if the page has an error. */
  async doTask(steps: (page: Page) => Promise<void>): Promise<void> {
    const { page } = this;
    await page.goto(`${this.url}#/fleet`);
    await page.evaluate("sessionStorage.removeItem('clicks')");
    await steps(page);
    const clicks = Number(await page.evaluate("sessionStorage.getItem('clicks')"));
    expect(clicks).toBeGreaterThan(0);
    expect(clicks).toBeLessThanOrEqual(clicksMax);
    await this.expectNoErrors();
  }

  async expectNoErrors(): Promise<void> {
    expect([...this.#complaints, ...(await violations(this.page))]).toEqual([]);
  }
}

/** The address and the token that `bramble dashboard` prints on the board b1. */
export async function askForSignIn({ record }: Lab): Promise<{ readonly url: string; readonly token: string }> {
  const dataDir = boardPaths(record.name, "b1").bramble;
  const printed = await runOn(record, boardNamed(record, "b1"))([brambleProgram, "dashboard", "--data-dir", dataDir]);
  const [token = ""] = printed.split("\n");
  const [url = ""] = /https:\/\/\S+/.exec(printed) ?? [];
  return { url, token };
}
