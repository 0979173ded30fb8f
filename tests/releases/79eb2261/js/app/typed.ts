// It is only compiled. Each line after @ts-expect-error must be refused.
import { counter, open, SynclineError, text } from 'syncline';
import { devLogin, keepAnonymousWork } from 'syncline/login';

interface Order {
  status: 'open' | 'paid';
  note?: string;
  likes: number;
  lines: { id: number; item: string }[];
}
interface Shop {
  [key: `order/${string}`]: Order;
  todo: { title: string; done: boolean }[];
}

const db = await open('shop');
const shop = await db.keyspace<Shop>('shop');
const order = shop.doc('order/7');

await order.put({ status: 'open', note: text('Ring'), likes: counter(), lines: [] }).saved();
order.merge({ status: 'paid', note: null });
order.at('/lines').push({ id: 1, item: 'tea' });
order.at('/status').set('paid');
shop.update((tx) => tx.list('todo').push({ title: text('Pay'), done: false }));

const read = order.get();
if (read) order.put({ ...read, status: 'paid' }, read);
export const item: string | undefined = order.at('/lines/0/item').get();
export const likes: number | undefined = shop.get('order/7')?.likes;
export const untyped: Order['status'] | undefined = (await db.keyspace('any')).doc<Order>('o').get()?.status;
export const isDenied = (thrown: unknown) => thrown instanceof SynclineError && thrown.code === 'denied';

// @ts-expect-error: a member is missing.
order.put({ status: 'open' });
// @ts-expect-error: there is no such status.
order.merge({ status: 'lost' });
// @ts-expect-error: an item is a string.
order.at('/lines/0/item').set(7);
// @ts-expect-error: what was read is frozen.
read?.lines.push({ id: 2, item: 'jam' });
// @ts-expect-error: an element of this list has a title.
shop.list('todo').push({ done: true });

const event = shop.doc<{ at: Date; size: bigint }>('event');
event.put({ at: new Date(), size: 5n });
const stored = event.get()!;
event.put({ ...stored }, stored);
event.merge({ at: stored.at, size: stored.size });
export const day: string = stored.at;
// @ts-expect-error: a small bigint comes back as a number.
export const size: bigint = stored.size;
// @ts-expect-error: so it does from a register.
export const best: bigint | undefined = shop.register<bigint>('best').get();

export const outcome: string = await keepAnonymousWork('shop', devLogin('ada'));
