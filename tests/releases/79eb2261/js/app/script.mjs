import { counter, open } from 'syncline';

const db = await open('shop', { directory: 'data' });
const shop = await db.keyspace('shop');
shop.seed((tx) => tx.doc('script').put({ runs: counter() }));
await shop.doc('script').at('/runs').counter().add(1).saved();
console.log(JSON.stringify(shop.get('script')));
await db.close();
