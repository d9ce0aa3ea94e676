using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>Predicts the size of a CAST's result, which can add fields, field names or digits to every element.</summary>
internal static class SqlCastSizes
{
    public static long Estimate(object? value, SqlType target)
    {
        var toText = target.Kind == SqlTypeKind.String;
        return sizeof(long) + value switch
        {
            null => 0,
            object?[] items => items.Sum(item => Estimate(item, toText ? target : target.Element)),
            SqlMap map =>
                map.Sum(entry => Estimate(entry.Key, toText ? target : target.Key) + Estimate(entry.Value, toText ? target : target.Value)),
            SqlStruct source when toText =>
                source.Type.Fields.Zip(source.Values, (field, item) => (2L * field.Name.Length) + Estimate(item, target)).Sum(),
            SqlStruct source => target.Fields.Sum(field =>
                Estimate(source.Type.IndexOfField(field.Name) is >= 0 and var index ? source.Values[index] : null, field.Type)),
            _ => SqlValues.EstimateSize(value) + (target.Scale / 2),
        };
    }
}
