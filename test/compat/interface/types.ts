/** Lists the package's exported types down to their members, such as `Client.query(2).timeoutMs?: number`. */

import { join } from 'node:path';
import {
  API,
  type Checker,
  SignatureKind,
  SymbolFlags,
  type Symbol as TypeSymbol,
  type Type,
  TypeFlags,
} from 'typescript/sync';
import { ROOT } from '../../docs/pages.js';
import { ProjectCopy } from '../../tooling/project-copy.js';

/** Generic types can unfold for ever. */
const DEPTH_MAX = 8;

interface Member {
  readonly path: string;
  readonly type: Type | undefined;
}

const STANDARD_LIBRARY = /\/lib\.[\w.]+$/;
const DEPENDENCY = /\/node_modules\//;

const isFrom = (symbol: TypeSymbol | undefined, ...places: readonly RegExp[]): boolean =>
  symbol?.declarations.some(({ path }) => places.some((place) => place.test(path))) ?? false;

/** Excludes symbols and the members of tuples. */
const PLAIN_NAME = /^(?!length$)[a-z]/i;

function exportsOf(checker: Checker, entry: string, module: TypeSymbol): Member[] {
  return checker.getExportsOfModule(module).flatMap((exported) => {
    const symbol =
      exported.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
    const members: Member[] = [];
    if (symbol.flags & SymbolFlags.Type)
      members.push({
        path: `type ${entry} ${exported.name}`,
        type: checker.getDeclaredTypeOfSymbol(symbol),
      });
    if (symbol.flags & SymbolFlags.Value)
      members.push({
        path: `value ${entry} ${exported.name}`,
        type: checker.getTypeOfSymbol(symbol),
      });
    return members;
  });
}

/** A parameter whose type depends on the call accepts its constraint in some calls. */
const widestOf = (checker: Checker, type: Type | undefined): Type | undefined =>
  type?.isUnionType() && type.getTypes().some(({ flags }) => flags & TypeFlags.Conditional)
    ? (checker.getBaseConstraintOfType(type) ?? type)
    : type;

/** Returns properties, parameters `(N)` and results `()`. A standard type, such as Promise, has only its arguments `<N>`. */
function membersOf(checker: Checker, path: string, type: Type): Member[] {
  if (
    type.isTypeReference() &&
    (isFrom(type.getSymbol(), STANDARD_LIBRARY) || checker.isTupleType(type))
  )
    return checker
      .getTypeArguments(type)
      .map((each, index) => ({ path: `${path}<${index}>`, type: each }));
  const properties = checker
    .getPropertiesOfType(type)
    .filter(
      (property) =>
        !isFrom(property, STANDARD_LIBRARY, DEPENDENCY) && PLAIN_NAME.test(property.name),
    )
    .map((property) => ({
      path: `${path}.${property.name}${property.flags & SymbolFlags.Optional ? '?' : ''}`,
      type: checker.getTypeOfSymbol(property),
    }));
  const calls = [SignatureKind.Call, SignatureKind.Construct]
    .flatMap((kind) => checker.getSignaturesOfType(type, kind))
    .flatMap((signature) => [
      ...signature.getParameters().map((parameter, index) => ({
        path: `${path}(${index})`,
        type: widestOf(checker, checker.getTypeOfSymbol(parameter)),
      })),
      { path: `${path}()`, type: checker.getReturnTypeOfSignature(signature) },
    ]);
  return [...properties, ...calls];
}

/** Unfolds each type at its shortest path. It also follows the paths of `record`, because an addition can be shorter. */
function walk(checker: Checker, roots: readonly Member[], record: readonly string[]): string[] {
  const followed = new Set(
    record.flatMap((line) =>
      Array.from(line.matchAll(/[.(<]/g), ({ index }) => line.slice(0, index)),
    ),
  );
  const unfolded = new Set<number>();
  const lines: string[] = [];
  const visit = ({ path, type }: Member): Member[] => {
    lines.push(path);
    if (type === undefined) return [];
    const alternatives =
      type.isUnionType() && !(type.flags & TypeFlags.Boolean) ? type.getTypes() : [type];
    return alternatives.flatMap((each) => {
      if (each.flags & TypeFlags.BooleanLike) lines.push(`${path}: boolean`);
      else if (
        each.flags &
        (TypeFlags.String | TypeFlags.Number | TypeFlags.Null | TypeFlags.Literal)
      )
        lines.push(`${path}: ${checker.typeToString(each)}`);
      else if (!unfolded.has(each.id) || followed.has(path)) {
        unfolded.add(each.id);
        return membersOf(checker, path, each);
      }
      return [];
    });
  };
  let level = roots;
  for (let depth = 0; depth < DEPTH_MAX; depth++) level = level.flatMap(visit);
  return lines;
}

/** `entries` maps the name of each entry point to its file of declarations. */
export function typeLines(
  entries: ReadonlyMap<string, string>,
  record: readonly string[],
): string[] {
  const scratch = new ProjectCopy([]);
  const compilerOptions = {
    strict: true,
    module: 'nodenext',
    typeRoots: [join(ROOT, 'node_modules/@types')],
    types: ['node'],
  };
  scratch.write('tsconfig.json', JSON.stringify({ compilerOptions, files: [...entries.values()] }));
  const api = new API({ cwd: scratch.folder });
  try {
    const [project] = api
      .createSnapshot({ openProjects: [scratch.path('tsconfig.json')] })
      .getProjects();
    if (project === undefined) throw new Error('TypeScript has opened no project');
    const { checker, program } = project;
    const roots = [...entries].flatMap(([entry, file]) => {
      const source = program.getSourceFile(file);
      const module = source && checker.getSymbolAtLocation(source);
      if (module === undefined) throw new Error(`${file} is missing: run "npm run build"`);
      return exportsOf(checker, entry, module);
    });
    return walk(checker, roots, record);
  } finally {
    api.close();
    scratch.remove();
  }
}
