namespace ActorBroker.Connect.Data.Transforms;

internal sealed class ExtractFieldOptions : NullReplacingOptions
{
    [Setting("field", "The field that replaces the key or value.")]
    public required string Field { get; init; }

    [Setting("field.syntax.version", "With V2, dots select nested fields and backticks quote a name.", OneOf = ["V1", "V2"])]
    public string Syntax { get; init; } = "V1";
}

internal abstract class ExtractFieldTransform(bool isKey) : DataTransform<ExtractFieldOptions>(isKey)
{
    private string[] path = [];

    public override ConnectRecord Apply(ConnectRecord record)
    {
        var (schema, value) = Read(record);
        for (var i = 0; i < path.Length; i++)
        {
            var (name, useDefault) = (path[i], i < path.Length - 1 ? true : Options.UseDefaults);
            if (schema is null)
            {
                value = value is null ? null : RequireMap(value)[name];
                continue;
            }

            var input = value is null ? null : RequireStruct(value);
            var index = StructProjection.RequireField(input?.Schema ?? schema, name);
            (schema, value) = input is null ? new(schema.Fields[index].Schema, null) : StructProjection.Field(input, index, useDefault);
            schema = schema?.Target is null ? schema : value is null ? schema.Resolved.Optional() : schema.Resolved;
        }

        return Replace(record, new ConnectData(schema, value));
    }

    protected override void Configure() => path = Options.Syntax == "V1" ? [Options.Field] : [.. Split(Options.Field + ".")];

    /// <summary>Splits a path in which every name ends with a dot (KIP-821).</summary>
    private static IEnumerable<string> Split(string rest)
    {
        while (rest.Length > 0)
        {
            var isQuoted = rest[0] == '`';
            var end = rest.IndexOf('.');
            while (isQuoted && rest.AsSpan(0, end) is not [.., not '\\', '`'])
            {
                end = rest.IndexOf('.', end + 1);
                TransformSettings.Require(end > 0, "field", "A backtick is not closed. Close it before a dot or at the end of the path.");
            }

            yield return isQuoted ? rest[1..(end - 1)].Replace(@"\`.", "`.") : rest[..end];
            rest = rest[(end + 1)..];
        }
    }
}

[Plugin("org.apache.kafka.connect.transforms.ExtractField$Key")]
internal sealed class ExtractFieldKey() : ExtractFieldTransform(isKey: true);

[Plugin("org.apache.kafka.connect.transforms.ExtractField$Value")]
internal sealed class ExtractFieldValue() : ExtractFieldTransform(isKey: false);
