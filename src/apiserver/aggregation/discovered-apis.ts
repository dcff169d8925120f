/** The kinds and the OpenAPI documents of aggregated APIs, as this voter last read them. */
import { apiResourceListSchema, type ListedResource } from "#api/meta/api-resource-list.ts";
import type { Clock } from "#lib/clock.ts";
import { sameJson } from "#lib/same-json.ts";
import { compressDocument, type KeptDocument } from "../http/kept-document.ts";
import type { AggregatedApi } from "./aggregated-apis.ts";
import type { Aggregator } from "./aggregator.ts";
import { KeptAnswers } from "./kept-answers.ts";

export interface DiscoveredApi {
  readonly group: string;
  readonly version: string;
  /** The API's resources; undefined until the extension has answered a discovery request. */
  readonly resources: readonly ListedResource[] | undefined;
}

const identity = { user: "system:kube-aggregator", groups: ["system:masters"] };
const kindsRenewMs = 30_000;
/** The refresh interval of OpenAPI documents, which may be megabytes long. A changed APIService also refreshes. */
const openApiRenewMs = 10 * 60_000;

export class DiscoveredApis {
  readonly #aggregator: Aggregator;
  readonly #kinds: KeptAnswers<DiscoveredApi>;
  readonly #documents: KeptAnswers<KeptDocument>;
  #all: readonly DiscoveredApi[] = [];
  #openApi: readonly KeptDocument[] = [];

  constructor(aggregator: Aggregator, clock: Clock) {
    this.#aggregator = aggregator;
    this.#kinds = new KeptAnswers({
      clock,
      renewMs: kindsRenewMs,
      outlivesExtension: false,
      read: (api, before) => this.#readKinds(api, before),
    });
    this.#documents = new KeptAnswers({
      clock,
      renewMs: openApiRenewMs,
      outlivesExtension: true,
      read: (api, before) => this.#readOpenApi(api, before),
    });
  }

  /** Lists the aggregated APIs with their kinds. Returns the same array until something changes. */
  async current(): Promise<readonly DiscoveredApi[]> {
    const apis = await this.#aggregator.apis.all();
    const kinds = await this.#kinds.answersFor(apis);
    const all = apis.map(({ group, version }, index) => kinds[index] ?? { group, version, resources: undefined });
    if (!sameJson(all, this.#all)) this.#all = all;
    return this.#all;
  }

  /**
   * The OpenAPI documents (v2) of the extensions, each once; those that have none are left out. The same list as before
   * unless something has changed.
   */
  async readOpenApi(): Promise<readonly KeptDocument[]> {
    const apis = await this.#aggregator.apis.all();
    const byService = new Map(apis.map((api) => [`${api.spec.service.namespace}/${api.spec.service.name}`, api]));
    const documents = await this.#documents.answersFor([...byService.values()]);
    const found = documents.filter((document) => document !== undefined);
    const isSame =
      found.length === this.#openApi.length && found.every(({ hash }, index) => hash === this.#openApi[index]?.hash);
    if (!isSame) this.#openApi = found;
    return this.#openApi;
  }

  async #readKinds(api: AggregatedApi, before: DiscoveredApi | undefined): Promise<DiscoveredApi | undefined> {
    const { group, version } = api;
    const list = apiResourceListSchema.safeParse(await this.#read(api, `/apis/${group}/${version}`));
    if (!list.success) return undefined;
    const { resources } = list.data;
    return before !== undefined && sameJson(resources, before.resources) ? before : { group, version, resources };
  }

  /** Fetches the OpenAPI document; keeps the previous one if that fails. */
  async #readOpenApi(api: AggregatedApi, before: KeptDocument | undefined): Promise<KeptDocument | undefined> {
    const document = await this.#read(api, "/openapi/v2");
    return document === undefined ? before : compressDocument("application/json", JSON.stringify(document));
  }

  /** GETs a path from the extension; undefined on any failure. */
  async #read(api: AggregatedApi, path: string): Promise<unknown> {
    try {
      const reply = await this.#aggregator.request(api, { method: "GET", path }, identity);
      return reply.status === 200 ? reply.body : undefined;
    } catch {
      // Ignore the error, because the APIService's condition already reports it.
      return undefined;
    }
  }
}
