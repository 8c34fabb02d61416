// The default types serve two kinds of programs: those written for `object` and `any`, and those written for messages.d.ts.
//
// Each method in lenient.d.ts has three overloads:
// 1. An ordinary call uses the first.
// 2. The second is the same in all methods, so that client[name](request) compiles for a union of names.
// 3. Parameters and ReturnType read the last, and so do the libraries for mocks.
//
// All overloads have the same type parameters, or else tsc would not infer the parameters of a mock:
// - Own is the type that the caller expects, such as an interface of its own. tsc replaces it with `any` when it compares
//   overloads, so a mock may return a part of an answer.
// - Extra is never inferred. Extra[0] is `any` in a call, and `never` inside a mock, which thus sees the exact request.
import type { CallOptions, TypeChecks } from './index';

export type ByLevel<Exact, Lenient, None> =
  TypeChecks extends { level: 'exact' } ? Exact : TypeChecks extends { level: 'none' } ? None : Lenient;

/** tsc checks the names of the fields. The client checks their values before it sends them. */
export type Fields<Request, Extra extends never[]> = { [Name in keyof Request]: Request[Name] | Extra[0] };

/** Array.map passes an index as the second argument, which the client ignores. */
export type OptionsOrIndex = CallOptions | (number & CallOptions);

/** A member of a oneof is read without a check. It has a variant that lacks it, for the `else` after an `in`. */
export type Answer<Known, Member extends keyof Known = never> =
  | (Known & Record<string, any>)
  | (Member extends unknown ? Omit<Known, Member> & Record<string, Known[Member]> : never);

/** An element is read without a check for undefined. The overloads let a plain array take the place of a list. */
export interface List<Element> extends Array<Element> {
  find<Own extends Element>(test: (element: Element, index: number, list: Element[]) => element is Own, self?: any): Own;
  find<Own>(test: (element: Element, index: number, list: Element[]) => unknown, self?: any): Element & Own;
  at<Own>(index: number): Element & Own;
  at(index: number): any;
  pop<Own>(): Element & Own;
  pop(): any;
  shift<Own>(): Element & Own;
  shift(): any;
}

export interface Responses<Response> extends AsyncGenerator<Response, any, any> {
  return(value?: any): Promise<IteratorResult<Response, any>>;
}
