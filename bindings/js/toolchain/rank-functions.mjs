// node rank-functions.mjs INPUT OUTPUT: names the functions of a stripped module so that, sorted by name,
// similar ones are neighbours. Brotli then needs fewer bytes for them. The code itself stays as it is.
import { readFileSync, writeFileSync } from 'node:fs';

const [customSection, codeSection, functionNames] = [0, 10, 1];
const headerBytes = 8;
// The input starts with the functions that are called most. They stay, because these indexes take one byte.
const shortIndexes = 128;
// Functions are similar if they share pieces of code that few others have.
const pieceBytes = 6;
const ownersMax = 400;
// How much a function counts for the choice of the next one, compared with its successor.
const fading = 0.8;

function bodiesOf(module) {
  let at = headerBytes;
  const number = () => (module[at] < 128 ? module[at++] : module[at++] - 128 + 128 * number());
  const sized = (size = number()) => module.subarray(at, (at += size));
  while (module[at++] !== codeSection) sized();
  number(); // The size of the section.
  return Array.from({ length: number() }, () => sized());
}

function piecesOf(body) {
  const pieces = new Set();
  for (let at = 0; at + pieceBytes <= body.length; ++at) pieces.add(body.readUIntLE(at, pieceBytes));
  return pieces;
}

/** Returns the positions of all bodies. Each is followed by the one that is most like the last few. */
function chainOf(bodies) {
  const pieces = bodies.map(piecesOf);
  const owners = new Map();
  pieces.forEach((its, position) => {
    for (const piece of its) {
      if (owners.has(piece)) owners.get(piece).push(position);
      else owners.set(piece, [position]);
    }
  });
  const weights = pieces.map(({ size }) => (size + 10) ** -0.7); // Otherwise large functions would always win.
  const likeness = new Float64Array(bodies.length);
  const left = new Set(bodies.keys());
  const chain = [];
  while (left.size > 0) {
    let [next] = left;
    for (const each of left) if (likeness[each] > likeness[next]) next = each;
    left.delete(next);
    chain.push(next);
    for (const each of left) likeness[each] = likeness[each] < 1e-30 ? 0 : likeness[each] * fading;
    for (const piece of pieces[next]) {
      const sharing = owners.get(piece);
      if (sharing.length > ownersMax) continue;
      for (const each of sharing) likeness[each] += weights[each] / Math.sqrt(sharing.length);
    }
  }
  return chain;
}

/** Returns a section that names each function after its place in `order`. */
function nameSection(order) {
  const number = (value) => (value < 128 ? [value] : [128 + (value % 128), ...number(value >> 7)]);
  const sized = (bytes) => [...number(bytes.length), ...bytes];
  const names = [];
  order.forEach((index, place) => (names[index] = Buffer.from(`f${String(place).padStart(7, '0')}`)));
  const map = [...number(names.length), ...names.flatMap((name, at) => [...number(at), ...sized(name)])];
  const content = [...sized(Buffer.from('name')), functionNames, ...sized(map)];
  return Buffer.from([customSection, ...sized(content)]);
}

const [input, output] = process.argv.slice(2);
const module = readFileSync(input);
const imports = WebAssembly.Module.imports(new WebAssembly.Module(module));
const imported = imports.filter(({ kind }) => kind === 'function').length;
const chain = chainOf(bodiesOf(module).slice(shortIndexes - imported));
const order = [...Array(shortIndexes).keys(), ...chain.map((position) => shortIndexes + position)];
writeFileSync(output, Buffer.concat([module, nameSection(order)]));
