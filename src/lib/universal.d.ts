/** The globals that pure rooms may use. Every JavaScript engine has them, and they are deterministic. */
interface AbortSignal {
  readonly aborted: boolean;
  readonly reason: unknown;
  throwIfAborted(): void;
  addEventListener(type: "abort", listener: () => void, options?: { once?: boolean }): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

declare class AbortController {
  readonly signal: AbortSignal;
  abort(reason?: unknown): void;
}

declare class TextEncoder {
  encode(text: string): Uint8Array<ArrayBuffer>;
}

declare class TextDecoder {
  constructor(label?: string, options?: { fatal?: boolean; ignoreBOM?: boolean });
  decode(bytes: Uint8Array, options?: { stream?: boolean }): string;
}

declare function structuredClone<T>(value: T): T;

declare class URL {
  constructor(text: string, base?: string);
  static canParse(text: string): boolean;
  readonly href: string;
  readonly protocol: string;
  readonly host: string;
  readonly hostname: string;
  readonly port: string;
  readonly pathname: string;
  readonly searchParams: { keys(): Iterable<string>; getAll(name: string): string[] };
}

/** The part of Web Crypto that needs no random numbers. */
declare const crypto: {
  readonly subtle: {
    digest(algorithm: string, bytes: Uint8Array): Promise<ArrayBuffer>;
    importKey(format: "raw", key: Uint8Array, algorithm: string, isExportable: false, uses: string[]): Promise<object>;
    decrypt(algorithm: { readonly name: string }, key: object, bytes: Uint8Array): Promise<ArrayBuffer>;
  };
};
