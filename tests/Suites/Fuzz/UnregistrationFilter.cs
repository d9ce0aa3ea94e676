using System.Buffers.Binary;
using ActorBroker.Protocol;

namespace ActorBroker.Fuzz;

/// <summary>
/// Keeps one connection from unregistering the broker under test. The broker would rightly obey, and Metadata would list no broker until
/// it registers again. A mutation can produce that request from any other, and so can the bytes that follow an unfinished frame, so the
/// filter splits the connection's bytes into frames as the broker does.
/// </summary>
internal sealed class UnregistrationFilter(int brokerId)
{
    private byte[] unfinished = [];

    /// <summary>Returns whether the bytes may be sent next. If so, the caller must send them or close the connection.</summary>
    public bool Admit(byte[] bytes)
    {
        ReadOnlyMemory<byte> rest = (byte[])[.. unfinished, .. bytes];
        while (rest.Length >= sizeof(int))
        {
            // The broker waits for the rest of an unfinished frame, and closes the connection at a negative size.
            var size = BinaryPrimitives.ReadInt32BigEndian(rest.Span);
            if (size < 0 || size > rest.Length - sizeof(int))
            {
                break;
            }

            if (UnregistersBroker(rest.Slice(sizeof(int), size)))
            {
                return false;
            }

            rest = rest[(sizeof(int) + size)..];
        }

        unfinished = rest.ToArray();
        return true;
    }

    private bool UnregistersBroker(ReadOnlyMemory<byte> request)
    {
        var reader = new ProtocolReader(request);
        try
        {
            return ProtocolFrames.ReadRequestHeader(ref reader).ApiKey == ApiKey.UnregisterBroker && reader.ReadInt32() == brokerId;
        }
        catch (ProtocolException)
        {
            return false;
        }
    }
}
