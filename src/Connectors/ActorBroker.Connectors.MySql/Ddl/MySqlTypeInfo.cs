using System.Collections.Frozen;

namespace ActorBroker.Connectors.MySql.Ddl;

internal enum MySqlTypeKind
{
    Unknown,
    Boolean,
    TinyInt,
    SmallInt,
    MediumInt,
    Int,
    BigInt,
    Decimal,
    Float,
    Double,
    Bit,
    Date,
    Time,
    DateTime,
    Timestamp,
    Year,
    Text,
    Binary,
    Enum,
    Set,
    Json,
    Geometry,
    Point,
    Uuid,
    Inet4,
    Inet6,
    Vector,
}

/// <summary>What a type name means.</summary>
/// <param name="JdbcType">The constant of <c>java.sql.Types</c> that Debezium reports.</param>
internal readonly record struct MySqlTypeInfo(MySqlTypeKind Kind, int JdbcType)
{
    private const int Other = 1111;

    private static readonly FrozenDictionary<string, MySqlTypeInfo> Types = new (string Names, MySqlTypeKind Kind, int Jdbc)[]
    {
        ("BOOLEAN|BOOL", MySqlTypeKind.Boolean, 16),
        ("TINYINT|INT1", MySqlTypeKind.TinyInt, -6),
        ("SMALLINT|INT2", MySqlTypeKind.SmallInt, 5),
        ("MEDIUMINT|MIDDLEINT|INT3", MySqlTypeKind.MediumInt, 4),
        ("INT|INTEGER|INT4", MySqlTypeKind.Int, 4),
        ("BIGINT|INT8|SERIAL", MySqlTypeKind.BigInt, -5),
        ("DECIMAL|DEC|FIXED|NUMBER", MySqlTypeKind.Decimal, 3),
        ("NUMERIC", MySqlTypeKind.Decimal, 2),
        ("FLOAT|FLOAT4", MySqlTypeKind.Float, 6),
        ("DOUBLE|DOUBLE PRECISION|FLOAT8|REAL", MySqlTypeKind.Double, 8),
        ("BIT", MySqlTypeKind.Bit, -7),
        ("DATE", MySqlTypeKind.Date, 91),
        ("TIME", MySqlTypeKind.Time, 92),
        ("DATETIME", MySqlTypeKind.DateTime, 93),
        ("TIMESTAMP", MySqlTypeKind.Timestamp, 2014),
        ("YEAR|SQL_TSI_YEAR", MySqlTypeKind.Year, 4),
        ("CHAR|CHARACTER", MySqlTypeKind.Text, 1),
        ("NCHAR|NATIONAL CHAR|NATIONAL CHARACTER", MySqlTypeKind.Text, -15),
        ("VARCHAR|VARCHARACTER|VARCHAR2|CHAR VARYING|CHARACTER VARYING", MySqlTypeKind.Text, 12),
        ("TINYTEXT|TEXT|MEDIUMTEXT|LONGTEXT|CLOB|LONG|LONG VARCHAR|LONG CHAR VARYING|LONG CHARACTER VARYING", MySqlTypeKind.Text, 12),
        ("NVARCHAR|NCHAR VARCHAR|NCHAR VARYING|NATIONAL VARCHAR|NATIONAL CHAR VARYING|NATIONAL CHARACTER VARYING", MySqlTypeKind.Text, -9),
        ("BINARY", MySqlTypeKind.Binary, -2),
        ("VARBINARY|RAW", MySqlTypeKind.Binary, -3),
        ("TINYBLOB|BLOB|MEDIUMBLOB|LONGBLOB|LONG VARBINARY", MySqlTypeKind.Binary, 2004),
        ("ENUM", MySqlTypeKind.Enum, 1),
        ("SET", MySqlTypeKind.Set, 1),
        ("JSON", MySqlTypeKind.Json, Other),
        ("POINT", MySqlTypeKind.Point, Other),
        ("GEOMETRY|LINESTRING|POLYGON|MULTIPOINT|MULTILINESTRING|MULTIPOLYGON", MySqlTypeKind.Geometry, Other),
        ("GEOMETRYCOLLECTION|GEOMCOLLECTION", MySqlTypeKind.Geometry, Other),
        ("UUID", MySqlTypeKind.Uuid, Other),
        ("INET4", MySqlTypeKind.Inet4, Other),
        ("INET6", MySqlTypeKind.Inet6, Other),
        ("VECTOR", MySqlTypeKind.Vector, Other),
    }.SelectMany(static type => type.Names.Split('|').Select(name => KeyValuePair.Create(name, new MySqlTypeInfo(type.Kind, type.Jdbc))))
        .ToFrozenDictionary();

    /// <summary>Gets the type names, those with the most words first.</summary>
    public static IEnumerable<string> Names => Types.Keys.OrderByDescending(static name => name.Length);

    public bool HasCharset => Kind is MySqlTypeKind.Text or MySqlTypeKind.Enum or MySqlTypeKind.Set;

    public bool IsNational => JdbcType is -15 or -9;

    /// <summary>Ignores trailing words, such as UNSIGNED.</summary>
    public static MySqlTypeInfo Of(string typeName) => Types.TryGetValue(typeName, out var type) ? type
        : typeName.LastIndexOf(' ') is > 0 and var space ? Of(typeName[..space])
        : new(MySqlTypeKind.Unknown, Other);
}
