/** Converts between dashboard views and URL fragments (the part after `#`). Pure. */
import { percentDecode } from "#lib/percent-decode.ts";

export const podTabs = ["log", "events", "terminal"] as const;
export type PodTab = (typeof podTabs)[number];

export type ConfigKind = "configmaps" | "secrets";

export type Route =
  | { readonly view: "fleet" }
  | ({ readonly view: "boards" } & BoardsQuery)
  | { readonly view: "board"; readonly node: string }
  | { readonly view: "workloads" }
  | ({ readonly view: "workload" } & ObjectPlace)
  /** A Compose project or a Helm release. Any other application has the address of its workload. */
  | { readonly view: "application"; readonly namespace: string; readonly type: string; readonly name: string }
  | { readonly view: "pods" }
  | { readonly view: "pod"; readonly namespace: string; readonly name: string; readonly tab: PodTab }
  | { readonly view: "mesh" }
  /** `filter` is the first text of the list's filter, such as `default/notes`. */
  | { readonly view: "services" | "ingresses"; readonly filter?: string }
  | { readonly view: "configs"; readonly resource: ConfigKind }
  | ({ readonly view: "config"; readonly board?: string } & ConfigPlace)
  | { readonly view: "devices" }
  | { readonly view: "attention" }
  | { readonly view: "settings" }
  | { readonly view: "add-board" }
  /** The page of an extension. */
  | { readonly view: "added"; readonly name: string; readonly path?: readonly string[] }
  /** The YAML editor. `edited` is the object to edit; absent for a new manifest. */
  | { readonly view: "apply"; readonly edited?: ObjectPlace };

/** The filters of the page of boards, as in `#/boards?q=shop%3Dnorth&is=behind&is=hot`. */
export interface BoardsQuery {
  readonly text?: string;
  /** A board must have all of these. */
  readonly marks?: readonly string[];
  /** Whether the columns show the load instead of the versions. */
  readonly showsLoad?: boolean;
}

export interface ObjectPlace {
  readonly namespace: string;
  readonly resource: string;
  readonly name: string;
}

export interface ConfigPlace extends ObjectPlace {
  readonly resource: ConfigKind;
}

/** Formats a route as a link, such as `#/pods/default/hello-x/log`. */
export function hrefOf(route: Route): string {
  const query = route.view === "boards" ? formatBoardsQuery(route) : "";
  return `#/${routeSegments(route).map(encodeURIComponent).join("/")}${query && `?${query}`}`;
}

/** Names the subject of a route's page. Another tab or filter leaves the subject as it is. */
export function nameSubject(route: Route, added: readonly { name: string; subjectLength?: number }[]): string {
  const segments = routeSegments(route);
  const page = route.view === "added" ? added.find(({ name }) => name === route.name) : undefined;
  const length = route.view === "pod" || route.view === "config" ? 2 : (page?.subjectLength ?? segments.length);
  return JSON.stringify(segments.slice(0, 1 + length));
}

function formatBoardsQuery({ text = "", marks = [], showsLoad }: BoardsQuery): string {
  return [
    ...(text === "" ? [] : [`q=${encodeURIComponent(text.toWellFormed())}`]),
    ...marks.map((mark) => `is=${encodeURIComponent(mark)}`),
    ...(showsLoad ? ["show=load"] : []),
  ].join("&");
}

function parseBoardsQuery(query: string): BoardsQuery {
  const pairs = query.split("&").map((pair) => pair.split(/=(.*)/s).map(decodeSegment));
  const read = (wanted: string) => pairs.flatMap(([name, value]) => (name === wanted && value ? value : []));
  const [text] = read("q");
  const marks = read("is");
  return {
    ...(text && { text }),
    ...(marks.length > 0 && { marks }),
    ...(read("show").includes("load") && { showsLoad: true }),
  };
}

function routeSegments(route: Route): readonly string[] {
  switch (route.view) {
    case "board":
      return ["boards", route.node];
    case "workload":
      return ["workloads", route.namespace, route.resource, route.name];
    case "application":
      return ["applications", route.namespace, route.type, route.name];
    case "pod":
      return ["pods", route.namespace, route.name, route.tab];
    case "configs":
      return [route.resource];
    case "config":
      return [route.resource, route.namespace, route.name, ...(route.board === undefined ? [] : [route.board])];
    case "apply": {
      const { edited } = route;
      return edited === undefined ? ["apply"] : ["apply", edited.namespace, edited.resource, edited.name];
    }
    case "services":
    case "ingresses":
      return [route.view, ...(route.filter?.split("/") ?? [])];
    case "added":
      return [route.name, ...(route.path ?? [])];
    case "fleet":
    case "boards":
    case "add-board":
    case "workloads":
    case "pods":
    case "mesh":
    case "devices":
    case "attention":
    case "settings":
      return [route.view];
  }
}

/** Parses a URL fragment into a route. `added` are the extensions' pages. An unknown route shows the fleet. */
export function parseRoute(hash: string, added: readonly { readonly name: string }[] = []): Route {
  const [address = "", query = ""] = hash.split(/\?(.*)/s);
  const [first, ...path] = address
    .replace(/^#?\/?/, "")
    .split("/")
    .map(decodeSegment);
  const [second, third, fourth] = path;
  switch (first) {
    case "boards":
      if (second === undefined) return { view: "boards", ...parseBoardsQuery(query) };
      return second ? { view: "board", node: second } : { view: "fleet" };
    case "workloads":
      return second && third && fourth
        ? { view: "workload", namespace: second, resource: third, name: fourth }
        : { view: "workloads" };
    case "applications":
      return second && third && fourth
        ? { view: "application", namespace: second, type: third, name: fourth }
        : { view: "workloads" };
    case "pods": {
      const tab = podTabs.find((each) => each === fourth) ?? "log";
      return second && third ? { view: "pod", namespace: second, name: third, tab } : { view: "pods" };
    }
    case "configmaps":
    case "secrets":
      return second && third
        ? { view: "config", resource: first, namespace: second, name: third, ...(fourth && { board: fourth }) }
        : { view: "configs", resource: first };
    case "apply":
      return second && third && fourth
        ? { view: "apply", edited: { namespace: second, resource: third, name: fourth } }
        : { view: "apply" };
    case "services":
    case "ingresses":
      return { view: first, ...(second && { filter: path.join("/") }) };
    case "mesh":
    case "devices":
    case "attention":
    case "settings":
    case "add-board":
      return { view: first };
    default: {
      const page = added.find(({ name }) => name === first);
      return page === undefined ? { view: "fleet" } : { view: "added", name: page.name, ...(second && { path }) };
    }
  }
}

/** The token in an address like `#token=eyJ…`; undefined for any other. */
export function parseTokenHash(hash: string): string | undefined {
  return /^#\/?token=([\w.-]+)$/.exec(hash)?.[1];
}

const codeHash = /^#\/?code=(\w+)(?:&namespace=([a-z0-9-]{1,63}))?$/;

/** The code in an address like `#code=k3…`, as `bramble dashboard` prints it; undefined for any other. */
export function parseCodeHash(hash: string): string | undefined {
  return codeHash.exec(hash)?.[1];
}

/** The namespace in an address like `#code=k3…&namespace=shop`; undefined for any other. */
export function parseLinkNamespace(hash: string): string | undefined {
  return codeHash.exec(hash)?.[2];
}

function decodeSegment(segment: string): string {
  return percentDecode(segment) ?? "";
}
