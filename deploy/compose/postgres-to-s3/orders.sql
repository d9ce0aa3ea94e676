CREATE TABLE orders (
    id integer GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    item text NOT NULL,
    price numeric(10, 2) NOT NULL
);

-- A delete then carries the whole row, not only its key.
ALTER TABLE orders REPLICA IDENTITY FULL;

INSERT INTO orders (item, price) VALUES ('coffee', 3.20), ('bagel', 2.50);
