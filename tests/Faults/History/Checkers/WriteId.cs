using System.Buffers.Text;
using System.Text;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>What a record says of itself: which write of which transaction it is.</summary>
/// <param name="Transaction">Its number in the history.</param>
/// <param name="Number">Its place among the transaction's writes.</param>
internal readonly record struct WriteId(int Transaction, int Number)
{
    /// <summary>Where there is no record of a client.</summary>
    public static WriteId None => new(-1, -1);

    /// <summary>The bytes of a record's value, with something behind that makes sizes differ.</summary>
    public byte[] ToValue() => Encoding.ASCII.GetBytes($"{Transaction} {Number} {new string('x', 20 + ((Transaction + Number) % 80))}");

    /// <summary>Reads a value; <see cref="None"/> when it is not as <see cref="ToValue"/> makes it.</summary>
    public static WriteId Of(ReadOnlySpan<byte> value)
    {
        if (!Utf8Parser.TryParse(value, out int transaction, out var first) || first >= value.Length || !Utf8Parser.TryParse(value[(first + 1)..], out int number, out _))
        {
            return None;
        }

        var id = new WriteId(transaction, number);
        return value.SequenceEqual(id.ToValue()) ? id : None;
    }

    public override string ToString() => $"{Transaction}/{Number}";
}
