using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using Microsoft.EntityFrameworkCore;

namespace Outbox;

public sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    public DbSet<ShopOrder> Orders => Set<ShopOrder>();

    public DbSet<OutboxMessage> Outbox => Set<OutboxMessage>();

    public DbSet<Shipment> Shipments => Set<Shipment>();
}

public sealed record ShopOrder(Guid Id, string Item);

public sealed record Shipment([property: Key] Guid OrderId, string Item);

public sealed class OutboxMessage
{
    // EF Core inserts rows in the order of their keys, so a random key would reorder the events of one SaveChanges.
    public long Id { get; init; }

    public required string AggregateType { get; init; }

    public required string AggregateId { get; init; }

    public required string Type { get; init; }

    [Column(TypeName = "jsonb")]
    public required string Payload { get; init; }

    public DateTimeOffset CreatedAt { get; init; } = DateTimeOffset.UtcNow;
}
