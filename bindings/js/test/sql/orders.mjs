// One declaration with queries of many shapes, and random writes for it.
import { counter, text } from '../../dist/data/index.js';

export const declaration = {
  keyspaces: 'shop/*',
  tables: {
    orders: {
      prefix: 'order/',
      columns: [
        'status',
        'due',
        'title',
        'likes',
        'lines',
        'customer',
        { name: 'city', path: '/address/city' },
      ],
      indexes: [['status', 'due']],
      search: ['title'],
    },
    customers: { prefix: 'customer/', columns: ['name', 'level'] },
    everything: {
      all_keys: true,
      columns: [
        { name: 'type', path: '', as: 'type' },
        { name: 'value', path: '', as: 'json' },
      ],
    },
  },
  queries: { mine: 'SELECT key, :keyspace, title FROM orders ORDER BY key' },
};

/** Each is a query and its parameters. */
export const queries = [
  [
    'SELECT key, keyspace, status, due, typeof(due), title, likes, lines, city FROM orders ORDER BY keyspace, key',
    [],
  ],
  ['SELECT key, due FROM orders WHERE status = ? ORDER BY due, key, keyspace LIMIT 4', ['open']],
  ['SELECT status, count(*), sum(likes) FROM orders GROUP BY status ORDER BY 2 DESC, 1', []],
  [
    'SELECT o.key, name FROM orders o JOIN customers c ON c.key = o.customer AND c.keyspace = o.keyspace ORDER BY 2, 1',
    [],
  ],
  ['SELECT count(*) FROM orders JOIN "CUSTOMERS" USING (keyspace)', []],
  [
    'SELECT key, keyspace FROM orders_search WHERE orders_search MATCH :word ORDER BY 1, 2',
    { word: 'tee OR jam' },
  ],
  ['SELECT line.value, o.key FROM orders o, json_each(o.lines) line ORDER BY 1, 2', []],
  ['SELECT key, type, value FROM everything ORDER BY keyspace, key', []],
  [{ name: 'mine', keyspace: 'shop/a' }, []],
];

export function writeAtRandom(random, shop) {
  const key = `order/${random.below(8)}`;
  const words = () => `${random.pick(['Tée', 'jam', 'bread 🍞', "it's\0"])} ${random.text(3)}`;
  const due = () => random.pick([1, 2.5, -7, null, true, 'soon', [1]]);
  const status = random.pick(['open', 'open', 'paid', null]);
  const order = shop.doc(key);
  const action = random.below(10);
  if (action === 0) return shop.erase(key);
  if (action === 1)
    return shop.map(`customer/${random.below(3)}`).set(random.pick(['name', 'level']), words());
  if (action === 2) return shop.set('order/tags').add(random.below(4));
  if (action === 3 || !order.exists()) {
    const customer = `customer/${random.below(3)}`;
    return order.put({ status, customer, due: due(), title: text(words()), likes: counter(0), lines: [] });
  }
  if (action === 4) return order.merge({ status, address: { city: words() } });
  if (action === 5) return order.merge({ due: due() });
  if (action === 6) return order.at('/title').text().insert(0, `${words()} `);
  if (action === 7) return order.at('/lines').push(random.pick(['tea', 'jam', 3]));
  return shop.update(() => {
    order.at('/likes').counter().add(random.below(5));
    shop.erase(`customer/${random.below(9)}`);
  });
}

/** Applies the changes of a live query as their documentation says. */
export function applied(rows, { removed, added, changed }) {
  const leaving = new Set([...removed, ...changed].map(({ from }) => from));
  const later = rows.filter((_, at) => !leaving.has(at));
  for (const { to, values } of [...added, ...changed].sort((a, b) => a.to - b.to))
    later.splice(to, 0, values);
  return later;
}
