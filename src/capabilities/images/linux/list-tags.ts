/** Lists a repository's tags, page by page (OCI Distribution Specification, "Listing Tags"). */
import { z } from "zod";
import { FetchError } from "#agent/ports/images.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { readLimitedBody } from "#platform/http/http-exchange.ts";
import type { TagFilter } from "../contract/registry-reader.ts";
import type { RegistryEndpoint, RegistryRequest } from "./registry-endpoint.ts";

const pagesMax = 1_000;
const tagsMax = 100_000;
/** Some registries send all tags in one page. */
const pageBytesMax = 16 * 2 ** 20;
const bytesMax = 64 * 2 ** 20;

const pageSchema = z.object({ tags: z.array(z.string()).nullable() });

/** Returns all wanted tags, or throws `FetchError`: a part of the list could hide the newest ones. */
export async function listTags(
  endpoint: RegistryEndpoint,
  isWanted: TagFilter,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const options = endpoint.exchangeOptions(signal);
  const pages: string[][] = [];
  let count = 0;
  let bytes = 0;
  let query: string | undefined = "?n=1000";
  while (query !== undefined) {
    const request: RegistryRequest = { method: "GET", path: `tags/list${query}`, headers: {}, signal };
    const { body, link } = await endpoint.requestAndRead(request, async (response) => ({
      body: await readLimitedBody(response, options, pageBytesMax),
      link: String(response.headers["link"] ?? ""),
    }));
    const page = jsonAs(pageSchema, body.toString());
    if (page === undefined) throw new FetchError("unsupported", `${options.who} sends an unreadable list of tags`);
    const wanted = page.tags?.filter(isWanted) ?? [];
    pages.push(wanted);
    count += wanted.length;
    bytes += body.length;
    query = findNextQuery(link);
    if (count > tagsMax || bytes > bytesMax || (pages.length === pagesMax && query !== undefined))
      throw new FetchError("final", `${options.who} lists more than ${tagsMax} versions, ${pagesMax} pages or 64 MiB`);
  }
  return pages.flat();
}

/** Returns the query of the link to the next page. Its host and path are ignored, so that it leads nowhere else. */
function findNextQuery(header: string): string | undefined {
  const next = header.split("<").find((link) => /;\s*rel="?next\b/i.test(link));
  return next && URL.parse(next.split(">")[0] ?? "", "https://registry.invalid")?.search;
}
