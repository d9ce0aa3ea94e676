using System.Text.Json;
using Parquet;
using Parquet.Meta;
using Parquet.Schema;

namespace ActorBroker.DataFiles;

/// <summary>A field of a Parquet schema. It assembles its next value from the levels of the columns below it.</summary>
/// <remarks>Parquet.Net's own deserializer leaves out nulls, even in lists, and keeps a dictionary for each row of a group.</remarks>
internal sealed class ParquetField
{
    /// <summary>A list takes two levels here and one in JSON, whose readers stop at 64.</summary>
    private const int MaxDepth = 30;

    private readonly SchemaElement element;
    private readonly int definition;
    private readonly int repetition;
    private readonly ParquetField[] children;

    private ParquetField(Queue<SchemaElement> elements, Queue<DataField> leaves, ParquetField? parent, int depth)
    {
        element = depth <= MaxDepth ? elements.Dequeue() : throw new NotSupportedException($"It is nested more than {MaxDepth} levels");
        definition = parent is null ? 0 : parent.definition + (element.RepetitionType is null or FieldRepetitionType.REQUIRED ? 0 : 1);
        repetition = parent is null ? 0 : parent.repetition + (IsRepeated ? 1 : 0);
        var count = Math.Min(element.NumChildren ?? 0, elements.Count);
        children = [.. Enumerable.Range(0, count).Select(_ => new ParquetField(elements, leaves, this, depth + 1))];
        Columns = children is [] && parent is not null
            ? [ParquetValues.Create(leaves.Dequeue(), element)]
            : [.. children.SelectMany(static child => child.Columns)];
    }

    public ParquetValues[] Columns { get; }

    private bool IsRepeated => element.RepetitionType == FieldRepetitionType.REPEATED;

    private bool IsList => element.ConvertedType == ConvertedType.LIST || element.LogicalType?.LIST is not null;

    private bool IsMap => element.ConvertedType is ConvertedType.MAP or ConvertedType.MAP_KEY_VALUE || element.LogicalType?.MAP is not null;

    public static ParquetField CreateRoot(ParquetReader reader) =>
        new(new(reader.Metadata!.Schema), new(reader.Schema.GetDataFields()), null, 0);

    /// <summary>Writes one occurrence of a field that is present.</summary>
    public void WriteValue(Utf8JsonWriter json)
    {
        if (children is [])
        {
            Columns[0].WriteNext(json);
        }
        else if (IsList && children is [{ IsRepeated: true } items])
        {
            // In the lists of older writers, the repeated field is the item itself.
            var isWrapper = items.children is [{ IsRepeated: false }] && items.element.Name != "array"
                && items.element.Name != $"{element.Name}_tuple";
            items.WriteArray(json, isWrapper ? items.children[0].Write : items.WriteValue);
        }
        else if (IsMap && children is [{ IsRepeated: true, children: [{ children: [] } key, var value] } entries])
        {
            json.WriteStartObject();
            for (var hasMore = entries.Enter(); hasMore; hasMore = entries.Repeats())
            {
                json.WritePropertyName(key.Columns[0].ReadNextAsText());
                value.Write(json);
            }

            json.WriteEndObject();
        }
        else
        {
            json.WriteStartObject();
            foreach (var child in children)
            {
                json.WritePropertyName(child.element.Name);
                child.Write(json);
            }

            json.WriteEndObject();
        }
    }

    private void Write(Utf8JsonWriter json)
    {
        if (IsRepeated)
        {
            WriteArray(json, WriteValue);
        }
        else if (Enter())
        {
            WriteValue(json);
        }
        else
        {
            json.WriteNullValue();
        }
    }

    private void WriteArray(Utf8JsonWriter json, Action<Utf8JsonWriter> writeItem)
    {
        json.WriteStartArray();
        for (var hasMore = Enter(); hasMore; hasMore = Repeats())
        {
            writeItem(json);
        }

        json.WriteEndArray();
    }

    /// <summary>Returns whether the field is present. Otherwise, skips the entry that each column has for the null or empty list.</summary>
    private bool Enter()
    {
        if (definition == 0 || Columns[0].Definition >= definition)
        {
            return true;
        }

        Array.ForEach(Columns, static column => column.Skip());
        return false;
    }

    private bool Repeats() => Columns[0].Repetition == repetition;
}
