namespace ActorBroker.Connect.Data;

/// <summary>
/// Limits the missing fields and defaults that a schema adds to one record. An envelope brings its own schema, so a
/// small record could otherwise expand to gigabytes. Not thread-safe.
/// </summary>
internal sealed class ImpliedValueBudget
{
    private const int MaxMiB = 64;
    private const int ValueBytes = 8;

    private long usedBytes;

    public void Reset() => usedBytes = 0;

    public void Charge(object? value, string name = "")
    {
        usedBytes += ValueBytes + name.Length + value switch
        {
            string text => text.Length,
            byte[] bytes => bytes.Length,
            ConnectDecimal number => number.Unscaled.GetByteCount(),
            _ => 0,
        };
        if (usedBytes > MaxMiB << 20)
        {
            throw new ConnectDataException($"The record's missing fields and defaults exceed {MaxMiB} MiB. Send smaller records.");
        }

        if (value is not null)
        {
            ChargeContent(value);
        }
    }

    private void ChargeContent(object value)
    {
        switch (value)
        {
            case ConnectStruct inner:
                for (var i = 0; i < inner.Values.Length; i++)
                {
                    Charge(inner[i], inner.Schema.Fields[i].Name);
                }

                break;
            case ConnectMap map:
                foreach (var entry in map.Entries)
                {
                    Charge(entry.Key);
                    Charge(entry.Value);
                }

                break;
            case IReadOnlyList<object?> items:
                foreach (var item in items)
                {
                    Charge(item);
                }

                break;
        }
    }
}
