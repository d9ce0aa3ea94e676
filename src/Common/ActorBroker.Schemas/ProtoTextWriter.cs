using System.Text;

namespace ActorBroker.Schemas;

/// <summary>Writes indented .proto text within the budget.</summary>
internal sealed class ProtoTextWriter(WorkBudget budget)
{
    private readonly StringBuilder text = new();
    private int depth;
    private bool atLineStart;

    public ProtoTextWriter Write(string part)
    {
        text.Append(' ', atLineStart && part.Length > 0 ? 2 * depth : 0).Append(part);
        atLineStart = false;
        budget.Check(outputBytes: text.Length);
        return this;
    }

    public ProtoTextWriter Write(ProtoOption option) => Write($"{option.Name} = ").Write(option.Value);

    public ProtoTextWriter Write(ProtoValue value) => value switch
    {
        ProtoString quoted => Write(ProtoLiterals.Quote(quoted.Bytes)),
        ProtoList list => WriteList("[", list.Items, item => Write(item), "]"),
        ProtoAggregate message => WriteList("{", message.Fields, field => Write($"{field.Name}: ").Write(field.Value), "}"),
        _ => Write(((ProtoWord)value).Text),
    };

    /// <summary>Writes the options of a field, enum value or extension range, if there are any.</summary>
    public ProtoTextWriter WriteBracketed(IReadOnlyList<ProtoOption> options) => options switch
    {
        [] => this,
        [var only] => Write(" [").Write(only).Write("]"),
        _ => WriteList(" [", options, option => Write(option), "]"),
    };

    public void WriteLine(string part = "")
    {
        Write(part);
        text.Append('\n');
        atLineStart = true;
    }

    /// <summary>Writes the braces of a declaration around its sections.</summary>
    public ProtoTextWriter WriteBlock(Action writeSections)
    {
        Write(" {");
        budget.Check(++depth);
        writeSections();
        depth--;
        return Write("}");
    }

    /// <summary>Starts a non-empty section with a line break, which ends the line of the brace or leaves a blank line.</summary>
    public void WriteSection<T>(IEnumerable<T> items, Action<T> writeItem)
    {
        foreach (var (index, item) in items.Index())
        {
            if (index == 0)
            {
                WriteLine();
            }

            writeItem(item);
        }
    }

    public override string ToString() => text.ToString();

    private ProtoTextWriter WriteList<T>(string open, IReadOnlyList<T> items, Action<T> writeItem, string close)
    {
        WriteLine(open);
        depth++;
        foreach (var (index, item) in items.Index())
        {
            writeItem(item);
            WriteLine(index < items.Count - 1 ? "," : "");
        }

        depth--;
        return Write(close);
    }
}
