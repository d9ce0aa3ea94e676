using System.Buffers;
using System.Net;
using System.Runtime.CompilerServices;
using ActorBroker.Client.Serdes;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>Adapts a schema registry serde to a topology. It blocks only while a schema is not cached yet.</summary>
internal sealed class SchemaStreamSerde<T> : Serde<T>
{
    private readonly SchemaSerde<T> inner;
    private readonly WriteTarget target;

    /// <summary>The call that last found the registry unavailable. The serdes of all topics share it.</summary>
    private readonly StrongBox<Action?> outage;

    private SchemaStreamSerde<T>? state;

    public SchemaStreamSerde(SchemaSerde<T> inner)
        : this(inner, new(new("", IsKey: false), IsState: false), new())
    {
    }

    private SchemaStreamSerde(SchemaSerde<T> inner, WriteTarget target, StrongBox<Action?> outage) =>
        (this.inner, this.target, this.outage) = (inner, target, outage);

    public override Serde<T> ForTopic(string topic, bool isKey) =>
        new SchemaStreamSerde<T>(inner, target with { Field = new(topic, isKey) }, outage);

    public override void Serialize(T value, IBufferWriter<byte> output)
    {
        if (target.Field.Topic.Length == 0)
        {
            throw new InvalidOperationException("A schema registry serde needs a topic to select its subject. Call ForTopic first.");
        }

        output.Write(Call(static (self, value) => self.inner.WriteAsync(self.target, value, default), value));
    }

    public override T Deserialize(ReadOnlySpan<byte> bytes) => Deserialize(bytes, []);

    internal override T Deserialize(ReadOnlySpan<byte> bytes, IReadOnlyList<RecordHeader> headers) => Call(
        static (self, frame) => self.inner.ReadAsync(self.target.Field, frame, null, default),
        RecordFrame.Of(bytes.ToArray(), headers, target.Field.IsKey))!;

    internal override RecordHeader[]? WithoutFraming(RecordHeader[]? headers) =>
        headers is null ? null : RecordFrame.WithoutHeaders(headers, target.Field.IsKey, !target.Field.IsKey);

    internal override Serde<T> ForState() => target.IsState ? this : state ??= new(inner, target with { IsState = true }, outage);

    internal override Serde<T> ForHash() => ForState();

    private static TResult Wait<TResult>(ValueTask<TResult> task) =>
        task.IsCompletedSuccessfully ? task.Result : task.AsTask().GetAwaiter().GetResult();

    /// <summary>Returns whether the registry objects to this record's schema or id, and may accept those of other records.</summary>
    private static bool IsAboutRecord(Exception error) => error is SchemaRegistryException
    {
        ErrorCode: not null, StatusCode: HttpStatusCode.BadRequest or HttpStatusCode.Conflict or HttpStatusCode.UnprocessableEntity,
    };

    private TResult Call<TArgument, TResult>(Func<SchemaStreamSerde<T>, TArgument, ValueTask<TResult>> call, TArgument argument)
    {
        if (outage.Value is { } failed)
        {
            Repeat(failed);
        }

        try
        {
            return Wait(call(this, argument));
        }
        catch (SchemaRegistryException error) when (error.IsRetriable)
        {
            Remember(call, argument);
            throw new SerdeUnavailableException(error);
        }
        catch (Exception error) when (error is SchemaRegistryException or ObjectDisposedException && !IsAboutRecord(error))
        {
            // Every record would fail in the same way, so the error handler must not skip them.
            throw new StreamsException(
                $"Failed to use the schema registry for the {target.Field.Name}s of topic {target.Field.Topic}: {error.Message}", error);
        }
    }

    private void Remember<TArgument, TResult>(Func<SchemaStreamSerde<T>, TArgument, ValueTask<TResult>> call, TArgument argument) =>
        outage.Value = () => Wait(call(this, argument));

    /// <summary>
    /// Fails at the first record while an outage lasts. Otherwise each retry would process the records before the failed one
    /// again, and at-least-once processing would repeat their output.
    /// </summary>
    private void Repeat(Action failed)
    {
        try
        {
            failed();
        }
        catch (SchemaRegistryException error) when (error.IsRetriable)
        {
            throw new SerdeUnavailableException(error);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The outage is over. This error is reported when its own record is processed.
        }

        outage.Value = null;
    }
}
