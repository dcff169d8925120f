/** The part of `@marcbachmann/cel-js` that is used here, with what `metered.ts` needs of its nodes. */
declare module "@marcbachmann/cel-js" {
  /** A node of a parsed expression. After its first evaluation, `evaluate` caches its evaluation function. */
  export interface ASTNode {
    readonly op: string;
    readonly args: unknown;
    /** The offset in the expression's text. */
    readonly start: number;
    readonly end: number;
  }

  export interface ParsedExpression {
    (context: Readonly<Record<string, unknown>>): unknown;
    readonly ast: ASTNode;
    check(): { readonly valid: boolean; readonly type?: string; readonly error?: CelError };
  }

  /** `summary` is the error message without the position; `node` has the position. */
  export interface CelError extends Error {
    readonly summary?: string;
    readonly node?: ASTNode;
  }

  export interface EnvironmentOptions {
    readonly unlistedVariablesAreDyn?: boolean;
    readonly homogeneousAggregateLiterals?: boolean;
    readonly enableOptionalTypes?: boolean;
    readonly limits?: Readonly<Record<string, number>>;
  }

  export class Environment {
    constructor(options?: EnvironmentOptions);
    clone(): Environment;
    parse(expression: string): ParsedExpression;
    registerVariable(name: string, type: string): this;
    registerConstant(name: string, type: string, value: unknown): this;
    registerType(name: string, type: unknown): this;
    registerOperator(operands: string, handler: (one: never, other: never) => unknown): this;
    registerFunction(signature: string, handler: (...values: never[]) => unknown, options: { async: false }): this;
  }

  export class Optional {
    static of(value: unknown): Optional;
    static none(): Optional;
    hasValue(): boolean;
    value(): unknown;
  }

  export function parse(expression: string): ParsedExpression;
}
