using System.Buffers.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorBroker.Schemas;

/// <summary>Parses binary descriptors within the budget. Two bytes of input can allocate hundreds.</summary>
internal sealed class ProtoDescriptorReader(byte[] bytes, WorkBudget budget) : MemoryStream(bytes)
{
    /// <summary>Lower than the budget's limit: all this memory stays in use, so collecting garbage would take seconds.</summary>
    private const int MaxAllocatedMiB = 24;

    private readonly long allocationLimit = GC.GetAllocatedBytesForCurrentThread() + (MaxAllocatedMiB * 1024L * 1024);

    public static bool IsDescriptor(string text) => Base64.IsValid(text) && !text.AsSpan().Trim().Contains(' ');

    public static ProtoFile Parse(string name, string base64, WorkBudget budget)
    {
        try
        {
            using var input = new ProtoDescriptorReader(Convert.FromBase64String(base64), budget);
            return new(name, FileDescriptorProto.Parser.ParseFrom(input));
        }
        catch (InvalidProtocolBufferException error)
        {
            throw new FormatException($"{name}: expected .proto text or a base64 FileDescriptorProto. {error.Message}", error);
        }
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        budget.Check();
        return GC.GetAllocatedBytesForCurrentThread() <= allocationLimit
            ? base.Read(buffer, offset, count)
            : throw new FormatException($"the declarations of one file need more than {MaxAllocatedMiB} MiB; split the file");
    }
}
