const words = (text: string): string[] => text.trim().split(/\s+/);

/** Standard SQL's keywords, which the service's list for the streaming dialect may lack. */
export const standardKeywords = words(`
    ALL ANTI ANY ASOF COLLATE CROSS CUBE CURRENT EXCEPT EXCLUDE EXISTS FETCH FILTER FIRST FOLLOWING GLOB GROUPING ILIKE INTERSECT INTERVAL
    LAST LATERAL NATURAL NULLS OFFSET ONLY OVER PIVOT POSITIONAL PRECEDING QUALIFY RANGE RECURSIVE ROLLUP ROW ROWS SEMI SETS SIMILAR SOME
    SUMMARIZE TABLESAMPLE TRY_CAST UNBOUNDED UNION UNNEST UNPIVOT USING`);

export const highlighted: ReadonlySet<string> = new Set([...standardKeywords, ...words(`
    ALTER AND AS ASC BETWEEN BY CASE CAST CHANGES CREATE DEFINE DESC DESCRIBE DISTINCT DROP ELSE EMIT END EXPLAIN FALSE FINAL FROM FULL
    GROUP HAVING HOPPING IN INNER INSERT INTO IS JOIN KEY LEFT LIKE LIMIT NOT NULL ON OR ORDER OUTER PARTITION PAUSE PRIMARY PRINT RESUME
    RIGHT SELECT SESSION SET SHOW STREAM TABLE TERMINATE THEN TRUE TUMBLING VALUES WHEN WHERE WINDOW WITH WITHIN`)]);

/** The other words that cannot be a name in one of the dialects. */
const reserved = new Set(words(`
    ANALYSE ANALYZE ARRAY ASYMMETRIC AT AUTHORIZATION BINARY BOTH CHECK COLLATION COLUMN CONCURRENTLY CONNECTOR CONSTRAINT DEFAULT
    DEFERRABLE DO FOR FOREIGN FREEZE FUNCTION INITIALLY ISNULL LAMBDA LEADING MAP NOTNULL OVERLAPS PIVOT_LONGER PIVOT_WIDER PLACING
    REFERENCES RETURNING STREAMS STRUCT SYMMETRIC TABLES TO TRAILING UNIQUE UNPACK VARIADIC VERBOSE`));

/** Both dialects accept double quotes. */
const quoteUnless = (isPlain: boolean, name: string): string =>
    (isPlain && !highlighted.has(name.toUpperCase()) && !reserved.has(name.toUpperCase()) ? name : `"${name.replaceAll('"', '""')}"`);

/** Returns the SQL text for a stream, a table or a column. */
export const identifier = (name: string): string => quoteUnless(/^[A-Z_][A-Z\d_]*$/.test(name), name);

/** Returns the SQL text for a topic. Without quotes, a stream or table with the name in upper case would take precedence. */
export const topicIdentifier = (name: string, sources: ReadonlySet<string>): string =>
    quoteUnless(/^[a-z_]\w*$/i.test(name) && !sources.has(name.toUpperCase()), name);
