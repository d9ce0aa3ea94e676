using System.Buffers;
using System.Text;

namespace ActorBroker.Connect.Data.Converters;

[Plugin("org.apache.kafka.connect.storage.SimpleHeaderConverter")]
internal sealed class SimpleHeaderConverter : LocalConverter<PlainConverterOptions>
{
    protected override void Write(ConnectData data, IBufferWriter<byte> output) =>
        Encoding.UTF8.GetBytes(HeaderText.Of(data.Value), output);

    protected override ConnectData Read(ReadOnlySpan<byte> bytes) => HeaderTextParser.Parse(Encoding.UTF8.GetString(bytes));
}
