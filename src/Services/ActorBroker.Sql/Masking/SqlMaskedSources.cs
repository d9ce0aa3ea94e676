using System.Text;
using ActorBroker.Model.Options;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Masking;

/// <summary>
/// Declares a stream or table so that it can read masked records: a masked field is a STRING, and a schema's format is JSON. This
/// hides nothing. It only keeps the records from being skipped as malformed.
/// </summary>
internal sealed class SqlMaskedSources(IReadOnlyList<MaskingRule> rules)
{
    /// <summary>Returns null if no declaration with these columns fits the masked records. Adapting twice changes nothing more.</summary>
    public SqlSource? Adapt(SqlSource source) =>
        Adapt(source, MaskedPart.Key) is { } keyed ? Adapt(keyed, MaskedPart.Value) : null;

    private static bool IsNamed(string name, string step) =>
        name.Replace("_", "").Equals(step.Replace("_", ""), StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the type with STRING at the end of a path. Arrays on the way do not count as steps.</summary>
    private static SqlType Retype(SqlType type, string[] path) => path is [] ? SqlType.String : type.Kind switch
    {
        SqlTypeKind.Array => SqlType.Array(Retype(type.Element, path)),
        SqlTypeKind.Map => SqlType.Map(type.Key, Retype(type.Value, path[1..])),
        SqlTypeKind.Struct => SqlType.Struct(
            type.Fields.Select(field => IsNamed(field.Name, path[0]) ? field with { Type = Retype(field.Type, path[1..]) } : field)),
        _ => type,
    };

    /// <summary>The console's JSON omits Protobuf's zeros, and has its own forms for Protobuf's times and for a schema's bytes.</summary>
    private static bool SurvivesDecoding(SqlFormat format, SqlType type) =>
        !format.UsesRegistry || !(format.IsProtobuf || type.Contains(SqlTypeKind.Bytes));

    private SqlSource? Adapt(SqlSource source, MaskedPart masked)
    {
        var (role, part) = masked == MaskedPart.Key ? (SqlColumnRole.Key, source.KeyPart) : (SqlColumnRole.Value, source.ValuePart);
        var paths = rules.Where(rule => rule.Part == masked && rule.Concerns(source.Topic))
            .Select(static rule => rule.Path.Select(Encoding.UTF8.GetString).ToArray()).ToList();
        if (paths is [] || (part.Columns is [] && source.Window is null))
        {
            return source;
        }

        // Whatever is not JSON with named fields is hidden as a whole, and the mask is then plain text.
        var isWhole = paths.Exists(static path => path is []) || (part.IsBare && !part.Columns[0].Type.IsNested)
            || !(part.Format.Kind == SqlFormatKind.Json || part.Format.UsesRegistry);
        var row = isWhole ? SqlType.String
            : part.IsBare ? paths.Aggregate(part.Columns[0].Type, Retype)
            : paths.Aggregate(SqlType.Struct(part.Columns), Retype);
        if ((isWhole && !part.IsBare) || (part.IsKey && source.Window is not null) || !SurvivesDecoding(part.Format, row))
        {
            return null;
        }

        var format = isWhole ? new SqlFormat(SqlFormatKind.Kafka) : new(SqlFormatKind.Json) { WrapSingleValue = !part.IsBare };
        var columns = source.Columns.Select(column => column.Role != role ? column
            : column with { Type = part.IsBare ? row : row.Fields[row.IndexOfField(column.Name)].Type }).ToList();
        var masksTime = source.TimestampSlot >= 0 && columns[source.TimestampSlot].Role == role
            && (isWhole || paths.Exists(path => IsNamed(source.TimestampColumn!, path[0])));
        return masksTime ? null
            : part.IsKey ? source with { Columns = columns, KeyFormat = format }
            : source with { Columns = columns, ValueFormat = format };
    }
}
