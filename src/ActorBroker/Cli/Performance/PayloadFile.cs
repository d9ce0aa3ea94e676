using System.Text;
using ActorBroker.Model.Text;

namespace ActorBroker.Cli.Performance;

/// <summary>Reads the record values of <c>perf-produce --payload-file</c>.</summary>
internal static class PayloadFile
{
    private const int MaxBytes = 512 << 20;

    public static byte[][] Read(string path, string delimiter)
    {
        var content = TextInput.ToByteEncoding(TextInput.ReadBytes(path, MaxBytes)).Span;
        var values = new List<byte[]>();
        foreach (var range in content.Split<byte>(Encoding.UTF8.GetBytes(delimiter)))
        {
            if ((delimiter == "\n" ? content[range].TrimEnd((byte)'\r') : content[range]) is { IsEmpty: false } value)
            {
                values.Add(value.ToArray());
            }
        }

        return [.. values];
    }
}
