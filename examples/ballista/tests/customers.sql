/* TPC-H query 13: the distribution of customers by order count. It is fast but has several stages. */
select orders, count(*) as customers
from (
    select c_custkey, count(o_orderkey) as orders
    from customer left join orders
    on o_custkey = c_custkey and o_comment not like '%special%requests%'
    group by c_custkey
)
group by orders
order by customers desc, orders desc
