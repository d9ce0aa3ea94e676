using System.Text.Json;

namespace Outbox;

public sealed record OrderPlaced(Guid OrderId, string Item);

public sealed class OrderDesk(ShopContext db)
{
    /// <summary>Stores the order and its event in one transaction.</summary>
    public async Task<ShopOrder> PlaceAsync(string item, CancellationToken cancellation)
    {
        var order = new ShopOrder(Guid.CreateVersion7(), item);
        db.Orders.Add(order);
        db.Outbox.Add(new()
        {
            AggregateType = "order",
            AggregateId = order.Id.ToString(),
            Type = nameof(OrderPlaced),
            Payload = JsonSerializer.Serialize(new OrderPlaced(order.Id, item), JsonSerializerOptions.Web),
        });
        await db.SaveChangesAsync(cancellation);
        return order;
    }
}
