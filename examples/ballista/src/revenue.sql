-- TPC-H query 5: revenue in 1994 from customers in Asia who bought from suppliers in their own country.
select n_name, sum(l_extendedprice * (1 - l_discount)) as revenue
from lineitem
join orders on o_orderkey = l_orderkey
join customer on c_custkey = o_custkey
join supplier on s_suppkey = l_suppkey and s_nationkey = c_nationkey
join nation on n_nationkey = s_nationkey
join region on r_regionkey = n_regionkey
where r_name = 'ASIA' and o_orderdate between date '1994-01-01' and date '1994-12-31'
group by n_name
order by revenue desc
