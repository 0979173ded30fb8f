import { open } from 'syncline';

const shop = await (await open('shop')).keyspace('shop');
await shop
  .doc('page')
  .put({ visits: (shop.get('page')?.visits ?? 0) + 1 })
  .saved();
document.querySelector('output').textContent = JSON.stringify(shop.get('page'));
