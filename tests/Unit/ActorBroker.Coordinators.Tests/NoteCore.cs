using ActorBroker.Coordination;
using ActorBroker.InternalTopics;
using ActorBroker.Protocol;

namespace ActorBroker.Coordinators.Tests;

/// <summary>The smallest thing to coordinate: a text for each id. All that it takes is in this file.</summary>
internal sealed class NoteCore(string id) : CoordinatorCore<Note, NoteReply>(id)
{
    private string? text;

    public override bool IsUnused => text is null;

    public override Note? AtRest => text is not null && !Effects.HasWritesInFlight ? new Note(Id, text) : null;

    public override void Apply(Note record) => text = record.Text;

    protected override void On(CoordinatorEvent happened, long nowMs)
    {
        switch (happened)
        {
            case WriteNote write:
                Effects.Write([new Note(Id, write.Text)], write.Token, new NoteReply(CoordinatorError.None, write.Text));
                break;
            case ReadNote read:
                Effects.Reply(read.Token, new NoteReply(CoordinatorError.None, text));
                break;
        }
    }

    protected override NoteReply WhenNotWritten(NoteReply promised, WriteOutcome outcome) => new(CoordinatorError.CoordinatorNotAvailable, null);
}

internal sealed record WriteNote(RequestToken Token, string? Text) : CoordinatorEvent.Request(Token);

internal sealed record ReadNote(RequestToken Token) : CoordinatorEvent.Request(Token);

internal sealed record NoteReply(CoordinatorError Error, string? Text);

/// <param name="Text">Null: a tombstone.</param>
internal sealed record Note(string Id, string? Text);

internal sealed class NoteKind : CoordinatorKind<Note, NoteReply>
{
    public override NoteCore Create(string id) => new(id);

    public override NoteReply Refuse(CoordinatorEvent.Request request, CoordinatorError error) => new(error, null);
}

internal sealed class NoteCodec : CoordinatorCodec<Note>
{
    public override string IdOf(Note record) => record.Id;

    public override Note Decode(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value) => new(Read(key), value is { } text ? Read(text) : null);

    protected override byte[] EncodeKey(Note record, ProtocolWriter writer) => Write(record.Id, writer);

    protected override byte[]? EncodeValue(Note record, ProtocolWriter writer) => record.Text is { } text ? Write(text, writer) : null;

    private static byte[] Write(string text, ProtocolWriter writer)
    {
        writer.Reset();
        writer.WriteString(text, compact: false);
        return writer.ToArray();
    }

    private static string Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtocolReader(bytes);
        return reader.ReadString(compact: false);
    }
}
