-- A small shop that knows nothing of Syncline.
CREATE TABLE product (
  sku text PRIMARY KEY,
  name text NOT NULL,
  price numeric(8, 2) NOT NULL);
CREATE TABLE customer (
  id integer PRIMARY KEY,
  name text NOT NULL,
  city text,
  credit_card text);
CREATE TABLE cart (
  id uuid PRIMARY KEY,
  customer_id integer NOT NULL REFERENCES customer,
  note text);
CREATE TABLE cart_line (
  cart_id uuid REFERENCES cart,
  sku text REFERENCES product,
  quantity integer NOT NULL CONSTRAINT at_most_ten CHECK (quantity BETWEEN 1 AND 10),
  PRIMARY KEY (cart_id, sku));

INSERT INTO product VALUES ('tea', 'Green tea', 4.50), ('jam', 'Fig jam', 3.20), ('oil', 'Olive oil', 9.90);
INSERT INTO customer VALUES (1, 'Harbour Cafe', 'Kiel', '4111'), (2, 'Hill Bakery', 'Ulm', '5500');
INSERT INTO cart VALUES ('00000000-0000-4000-8000-000000000001', 1, NULL);
INSERT INTO cart_line VALUES ('00000000-0000-4000-8000-000000000001', 'tea', 2);
