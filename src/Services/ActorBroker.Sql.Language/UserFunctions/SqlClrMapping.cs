using System.Collections;
using System.Globalization;
using System.Reflection;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.UserFunctions;

/// <summary>The SQL type of a .NET type in a user-defined function. Conversions copy, because rows share their values.</summary>
/// <param name="Read">Converts a SQL value other than NULL.</param>
/// <param name="Write">Converts a .NET value other than null.</param>
internal sealed record SqlClrMapping(Type ClrType, SqlType Type, Func<object, object> Read, Func<object, object> Write)
{
    private const int MaxDepth = 16;
    private const int MaxClrScale = 28;

    private static readonly Type[] Sequences =
        [typeof(IEnumerable<>), typeof(IReadOnlyCollection<>), typeof(IReadOnlyList<>), typeof(IList<>), typeof(List<>)];

    private static readonly Type[] Dictionaries = [typeof(IReadOnlyDictionary<,>), typeof(IDictionary<,>), typeof(Dictionary<,>)];

    /// <summary>Gets the type that holds every .NET decimal.</summary>
    public static SqlType AnyDecimal { get; } = SqlType.Decimal(29 + MaxClrScale, MaxClrScale);

    /// <param name="decimalType">The type of the decimals in the value.</param>
    /// <exception cref="NotSupportedException">SQL has no such type.</exception>
    public static SqlClrMapping Of(Type type, SqlType decimalType) => Of(type, decimalType, 0);

    /// <summary>Returns the element type of an array or a sequence, or null.</summary>
    public static Type? ElementOf(Type type) => type.IsSZArray ? type.GetElementType() : ArgumentsOf(type, Sequences)?[0];

    public object? ToClr(object? value) => value is not null ? Read(value)
        : ClrType.IsValueType && Nullable.GetUnderlyingType(ClrType) is null
            ? throw new InvalidCastException($"A {ClrType.Name} cannot be NULL. Use a nullable type.")
            : null;

    public object? ToSql(object? value) => value is null ? null : Write(value);

    private static Type[]? ArgumentsOf(Type type, Type[] definitions) =>
        type.IsGenericType && definitions.Contains(type.GetGenericTypeDefinition()) ? type.GetGenericArguments() : null;

    private static SqlClrMapping Of(Type declared, SqlType decimalType, int depth)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        var mapping = depth > MaxDepth ? throw new NotSupportedException($"{type} is recursive or too deeply nested.")
            : Scalar(type, decimalType) ?? (ElementOf(type) is { } element ? Sequence(type, Member(element))
            : ArgumentsOf(type, Dictionaries) is [var key, var value] ? Dictionary(type, Member(key), Member(value))
            : Record(type, Member));
        return mapping with { ClrType = declared };

        SqlClrMapping Member(Type member) => Of(member, decimalType, depth + 1);
    }

    private static SqlClrMapping? Scalar(Type type, SqlType decimalType)
    {
        return type == typeof(bool) ? Same(SqlType.Boolean)
            : type == typeof(int) ? Same(SqlType.Int)
            : type == typeof(long) ? Same(SqlType.BigInt)
            : type == typeof(double) ? Same(SqlType.Double)
            : type == typeof(string) ? Same(SqlType.String)
            : type == typeof(DateOnly) ? Same(SqlType.Date)
            : type == typeof(TimeOnly) ? Same(SqlType.Time) with { Write = x => SqlTimes.TimeFromMillis(SqlTimes.ToMillis((TimeOnly)x)) }
            : type == typeof(DateTime) ? Same(SqlType.Timestamp) with { Write = x => ToTimestamp((DateTime)x) }
            : type == typeof(byte[]) ? new(type, SqlType.Bytes, x => ((byte[])x).Clone(), x => ((byte[])x).Clone())
            : type == typeof(decimal)
                ? new(type, decimalType, x => ToClrDecimal((SqlDecimal)x), x => ToDecimal((decimal)x).Fit(decimalType))
            : null;

        SqlClrMapping Same(SqlType same) => new(type, same, x => x.GetType() == type ? x : throw Mismatch(same), x => x);
    }

    private static InvalidCastException Mismatch(SqlType expected) => new($"The value is not a valid {expected}.");

    private static DateTime ToTimestamp(DateTime time) =>
        SqlTimes.TimestampFromMillis(SqlTimes.ToMillis(time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time));

    private static SqlDecimal ToDecimal(decimal number) => SqlDecimal.Parse(number.ToString(CultureInfo.InvariantCulture));

    private static decimal ToClrDecimal(SqlDecimal number)
    {
        var text = number.ToString();
        var result = decimal.Parse(text.Contains('.') ? text.TrimEnd('0') : text, CultureInfo.InvariantCulture);
        return ToDecimal(result) == number ? result : throw new OverflowException("The DECIMAL has more digits than a .NET decimal.");
    }

    private static SqlClrMapping Sequence(Type type, SqlClrMapping element)
    {
        var list = type.IsSZArray ? null : typeof(List<>).MakeGenericType(element.ClrType);
        return new(type, SqlType.Array(element.Type), Read, value => ((IEnumerable)value).Cast<object?>().Select(element.ToSql).ToArray());

        object Read(object value)
        {
            var items = (object?[])value;
            var array = Array.CreateInstance(element.ClrType, items.Length);
            for (var i = 0; i < items.Length; i++)
            {
                array.SetValue(element.ToClr(items[i]), i);
            }

            return list is null ? array : Activator.CreateInstance(list, [array])!;
        }
    }

    private static SqlClrMapping Dictionary(Type type, SqlClrMapping key, SqlClrMapping value)
    {
        var dictionary = typeof(Dictionary<,>).MakeGenericType(key.ClrType, value.ClrType);
        var entry = typeof(KeyValuePair<,>).MakeGenericType(key.ClrType, value.ClrType);
        var (keyOf, valueOf) = (entry.GetProperty("Key")!, entry.GetProperty("Value")!);
        return new(type, SqlType.Map(key.Type, value.Type), Read, Write);

        object Read(object map)
        {
            var result = (IDictionary)Activator.CreateInstance(dictionary)!;
            foreach (var pair in (SqlMap)map)
            {
                result[key.Read(pair.Key)] = value.ToClr(pair.Value);
            }

            return result;
        }

        object Write(object entries)
        {
            var result = new SqlMap();
            foreach (var pair in (IEnumerable)entries)
            {
                result[key.Write(keyOf.GetValue(pair)!)] = value.ToSql(valueOf.GetValue(pair));
            }

            return result;
        }
    }

    /// <summary>Maps a type whose constructor has a parameter for each property. Stored values are read by field name.</summary>
    private static SqlClrMapping Record(Type type, Func<Type, SqlClrMapping> map)
    {
        var properties = type.GetProperties(BindingFlags.Public | BindingFlags.Instance);
        var constructor = type.Assembly == typeof(object).Assembly ? null : type.GetConstructors()
            .Where(candidate => candidate.GetParameters() is [_, ..] all && all.All(parameter => PropertyOf(parameter) is not null))
            .MaxBy(candidate => candidate.GetParameters().Length);
        var members = constructor?.GetParameters().Select(parameter => PropertyOf(parameter)!).ToArray();
        if (members is null || properties.Except(members).Any(property => property.SetMethod is { IsPublic: true }))
        {
            throw new NotSupportedException($"SQL has no type for {type}. A STRUCT needs a record whose constructor sets every property.");
        }

        var fields = Array.ConvertAll(members, member => map(member.PropertyType));
        var result = SqlType.Struct(members.Zip(fields, (member, field) => new SqlField(member.Name.ToUpperInvariant(), field.Type)));
        return new(type, result, value => Read((SqlStruct)value), Write);

        PropertyInfo? PropertyOf(ParameterInfo parameter) => Array.Find(properties, property =>
            property.PropertyType == parameter.ParameterType && property.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase));

        object Read(SqlStruct value) => constructor!.Invoke([.. result.Fields.Select((field, i) =>
            fields[i].ToClr(value.Type.IndexOfField(field.Name) is >= 0 and var index ? value.Values[index] : null))]);

        object Write(object value) => new SqlStruct(result, [.. members.Select((member, i) => fields[i].ToSql(member.GetValue(value)))]);
    }
}
