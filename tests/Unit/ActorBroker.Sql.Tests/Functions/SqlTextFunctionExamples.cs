namespace ActorBroker.Sql.Tests.Functions;

/// <summary>Calls and the text of their results. "error" means that the row fails. The expectations are model-labelled.</summary>
internal static class SqlTextFunctionExamples
{
    public static (string Sql, string Result)[] All { get; } = [.. """
        UCASE('straße é') || LCASE('ÉA') || INITCAP(' nEW yORK-x') ==> STRASSE Ééa New York-x
        ARRAY[LEN(TRIM(' a ')), LEN(TO_BYTES('é', 'utf8')), LEN(NULL)] ==> [1, 2, null]
        ARRAY[CONCAT(NULL, NULL), CONCAT_WS(', ', NULL), CONCAT_WS('-', NULL, '', 'a'), CONCAT_WS(NULL, 'a')] ==> [, , -a, null]
        ARRAY[SUBSTRING('abcd', -2), SUBSTRING('abcd', 0, 2), SUBSTRING('abcd', 9), SUBSTRING('abcd', 2, -1)] ==> [cd, ab, , ]
        ARRAY[LPAD('a', 4, 'xy'), RPAD('a', 4, 'xy'), LPAD('abc', 2, 'x'), RPAD('a', 2, '')] ==> [xyxa, axyx, ab, null]
        ARRAY[SPLIT('::a:::b', '::'), SPLIT('ab', '')] ==> [[, a, :b], [a, b]]
        FROM_BYTES(SPLIT(TO_BYTES('0100ff', 'hex'), TO_BYTES('00', 'hex'))[2], 'hex') ==> FF
        REPLACE('a.b', '.', '$1') || REPLACE('ab', '', '-') ==> a$1b-a-b-
        ARRAY[INSTR('banana', 'ana', 1, 2), INSTR('banana', 'an', -1), INSTR('banana', 'an', -1, 2), INSTR(NULL, 'a')] ==> [4, 4, 2, 0]
        ARRAY[CHR(233), CHR('\u00e9'), CHR(-1), CHR('65'), ELT(2, 'a', 'b'), ELT(0, 'a')] ==> [é, é, null, null, b, null]
        ARRAY[FIELD('b', NULL, 'b'), FIELD(NULL, NULL)] ==> [2, 0]
        SPLIT_TO_MAP('a=1;x;b=;a=2', ';', '=') ==> {a=2, b=}
        MD5('abc') ==> 900150983cd24fb0d6963f7d28e17f72
        UUID(TO_BYTES('000102030405060708090a0b0c0d0e0f', 'hex')) ==> 00010203-0405-0607-0809-0a0b0c0d0e0f
        ARRAY[MASK('Ab1 ', '*', NULL, '#', '_'), MASK_RIGHT('Ab1', 9), MASK_KEEP_LEFT('Ab1', 1)] ==> [*b#_, Xxn, Axn]
        MASK_LEFT('a', -1) ==> error
        ARRAY[REGEXP_EXTRACT('(?<x>a)(\p{Digit}++)', 'a12', 2), REGEXP_EXTRACT('(?<x>a)', 'a', 2)] ==> [12, null]
        ARRAY[REGEXP_EXTRACT_ALL('(a)|b', 'ab', 1), REGEXP_EXTRACT_ALL('x', 'a')] ==> [[a, null], []]
        REGEXP_REPLACE('a1b2', '(\d)', '<$1\$>') ==> a<1$>b<2$>
        ARRAY[REGEXP_SPLIT_TO_ARRAY('1a22', '(\d)'), REGEXP_SPLIT_TO_ARRAY('ab', '')] ==> [[, a, , ], [a, b]]
        ARRAY[ENCODE('é', 'utf8', 'hex'), ENCODE('0x41', 'hex', 'ascii'), ENCODE('QQ', 'base64', 'utf8')] ==> [c3a9, A, A]
        INT_FROM_BYTES(TO_BYTES('01000000', 'hex'), 'LITTLE_ENDIAN') ==> 1
        DOUBLE_FROM_BYTES(TO_BYTES('3ff8000000000000', 'hex')) ==> 1.5
        BIGINT_FROM_BYTES(TO_BYTES('01', 'hex')) ==> error
        EXTRACTJSONFIELD('{"a.b": [1, {"c": [1.50, "<😀\n"]}]}', '$["a.b"][1].c') ==> [1.50,"<😀\n"]
        ARRAY[EXTRACTJSONFIELD('[null]', '$[0]'), EXTRACTJSONFIELD('[1]', '$[1].a')] ==> [null, null]
        EXTRACTJSONFIELD('["\ud800"]', '$[0]') = CHR(65533) ==> true
        ARRAY[IS_JSON_STRING('null'), IS_JSON_STRING('1 2'), IS_JSON_STRING(''), IS_JSON_STRING(NULL)] ==> [true, false, false, false]
        ARRAY[JSON_ARRAY_CONTAINS('[1]', 1), JSON_ARRAY_CONTAINS('[1]', '1'), JSON_ARRAY_CONTAINS('[null]', NULL)] ==> [true, false, true]
        ARRAY[JSON_ARRAY_LENGTH('[1, [2, 3]]'), JSON_ARRAY_LENGTH('{}')] ==> [2, null]
        ARRAY[JSON_ITEMS('["a", {"b": 1}]'), JSON_KEYS('{"b": 1, "a": 2}'), JSON_KEYS('1')] ==> [["a", {"b":1}], [b, a], null]
        JSON_RECORDS('{"a": "x", "b": [ ]}') ==> {a=x, b=[]}
        JSON_CONCAT('{"a": 1, "b": 2}', '{"a": 3}') || JSON_CONCAT('[1]', '[]', '{}', 'null') ==> {"a":3,"b":2}[1,{},null]
        TO_JSON_STRING(STRUCT(a := ARRAY[15e-1, NULL], d := FROM_DAYS(1))) ==> {"A":[1.5,null],"D":"1970-01-02"}
        URL_ENCODE_PARAM('a b&é*~') || URL_DECODE_PARAM('+%C3%A9') ==> a+b%26%C3%A9*%7E é
        ARRAY[URL_EXTRACT_HOST('http://u:p@A.example:80'), URL_EXTRACT_HOST('//[::1]'), URL_EXTRACT_HOST('a')] ==> [A.example, [::1], null]
        ARRAY[URL_EXTRACT_PORT('http://a.example:80'), URL_EXTRACT_PORT('http://a.example')] ==> [80, null]
        ARRAY[URL_EXTRACT_PATH('x://h/../a%20b?c'), URL_EXTRACT_PATH('urn:a'), URL_EXTRACT_PROTOCOL('urn:a')] ==> [/../a b, null, urn]
        ARRAY[URL_EXTRACT_QUERY('/?a=1#f'), URL_EXTRACT_FRAGMENT('/#f'), URL_EXTRACT_PARAMETER('?b&a=%26&a=2', 'a')] ==> [a=1, f, &]
        URL_EXTRACT_PATH('/a b') ==> error
        TIMESUB(HOURS, 26, PARSE_TIME('1:30 am', 'h:mm a')) ==> 23:30
        UNIX_DATE(DATEADD(HOURS, 47, FROM_DAYS(-3))) ==> -2
        TIMESTAMPADD(DAYS, 2147483647, FROM_UNIXTIME(0)) ==> error
        CONVERT_TZ(FROM_UNIXTIME(0), '+0200', 'GMT-1') ==> 1969-12-31T21:00:00.000
        FORMAT_TIMESTAMP(FROM_UNIXTIME(120), 'EEE d MMMM uu QQQ h a SSSSSS XXX', '+05:30') ==> Thu 1 January 70 Q1 5 AM 120000 +05:30
        PARSE_TIMESTAMP('20260131235958123456-01', 'yyyyMMddHHmmssSSSSSSX') ==> 2026-02-01T00:59:58.123
        PARSE_TIMESTAMP('2026-01-31T10Z', 'yyyy-MM-dd[''T''HH[:mm]][X]', '+02') ==> 2026-01-31T10:00:00.000
        DATETOSTRING(STRINGTODATE('30 feb 24', 'd MMM yy'), 'yyyy-DDD') ==> 2024-060
        PARSE_DATE('2026-13-01', 'yyyy-MM-dd') ==> error
        PARSE_DATE('2026-01-01 08:15', 'yyyy-MM-dd') ==> 2026-01-01
        STRINGTODATE('2026-01-01x', 'yyyy-MM-dd') ==> error
        PARSE_DATE('Mon 2026-01-01', 'E yyyy-MM-dd') ==> error
        FORMAT_DATE(FROM_DAYS(0), 'HH') ==> error
        """.ReplaceLineEndings("\n").Split('\n').Select(line => line.Split(" ==> ")).Select(parts => (parts[0], parts[1]))];
}
